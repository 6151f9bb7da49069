"""Adds the brokersim binary and the licenses to the wheel, and tags the wheel with the binary's platform.

BROKERSIM_TARGET selects a platform such as linux/arm64; the default is this machine's. BROKERSIM_BINARY names a
binary for that platform; without it, Go builds one from the repository.
"""

import os
import platform
import shutil
import subprocess
import tempfile
from pathlib import Path
from typing import Any

from hatchling.builders.hooks.plugin.interface import BuildHookInterface

# A static binary runs with either C library. Go 1.26 needs macOS 12.
PLATFORM_TAGS = {
    "linux/amd64": "manylinux2014_x86_64.musllinux_1_1_x86_64",
    "linux/arm64": "manylinux2014_aarch64.musllinux_1_1_aarch64",
    "darwin/amd64": "macosx_12_0_x86_64",
    "darwin/arm64": "macosx_12_0_arm64",
    "windows/amd64": "win_amd64",
    "windows/arm64": "win_arm64",
}


def own_target() -> str:
    machine = platform.machine().lower()
    return platform.system().lower() + "/" + {"x86_64": "amd64", "aarch64": "arm64"}.get(machine, machine)


def build_binary(repository: Path, target: str, binary: Path) -> None:
    if not (repository / "go.mod").exists():
        raise SystemExit(
            "The Go sources of brokersim are missing, as they are in a source distribution. In a clone of the "
            'repository, run "python -m build --wheel python" or "pip install ./python"; or set BROKERSIM_BINARY.'
        )
    if not shutil.which("go"):
        raise SystemExit("Building brokersim needs Go; install it, or set BROKERSIM_BINARY.")
    system, architecture = target.split("/")
    subprocess.run(
        ["go", "build", "-trimpath", "-ldflags=-s -w", "-o", str(binary), "./cmd/brokersim"],
        cwd=repository,
        env={**os.environ, "CGO_ENABLED": "0", "GOOS": system, "GOARCH": architecture},
        check=True,
    )


def license_files(repository: Path, binary: Path) -> list[Path]:
    """Returns the repository's license files. Without the repository, the binary prints one that has all the texts."""
    notices = repository / "cmd/internal/notices/NOTICES.txt"
    if notices.exists():
        return [repository / "LICENSE", notices]
    notices = binary.with_name(notices.name)
    try:
        notices.write_bytes(subprocess.run([binary, "licenses"], capture_output=True, check=True).stdout)
    except (OSError, subprocess.CalledProcessError) as e:
        raise SystemExit(f"BROKERSIM_BINARY does not print its licenses ({e}); build in the repository.") from e
    return [notices]


class BinaryHook(BuildHookInterface):  # type: ignore[type-arg]
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        target = os.environ.get("BROKERSIM_TARGET") or own_target()
        if target not in PLATFORM_TAGS:
            raise SystemExit(f"There is no wheel for {target}; the platforms are {', '.join(PLATFORM_TAGS)}.")
        self.scratch = tempfile.TemporaryDirectory()
        binary = Path(self.scratch.name, "brokersim.exe" if target.startswith("windows/") else "brokersim")
        if given := os.environ.get("BROKERSIM_BINARY"):
            shutil.copy(given, binary)
        else:
            build_binary(Path(self.root).parent, target, binary)
        build_data["shared_scripts"][str(binary)] = binary.name
        licenses = f"brokersim-{self.metadata.version}.dist-info/licenses"
        for file in license_files(Path(self.root).parent, binary):
            build_data["force_include"][str(file)] = f"{licenses}/{file.name}"
        build_data["pure_python"] = False
        build_data["tag"] = "py3-none-" + PLATFORM_TAGS[target]

    def finalize(self, version: str, build_data: dict[str, Any], artifact_path: str) -> None:
        self.scratch.cleanup()
