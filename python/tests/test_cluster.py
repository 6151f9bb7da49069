import json
import os
import shutil
import subprocess
import sys
import typing
from importlib import metadata
from pathlib import Path

import pytest

from brokersim import Client, Cluster, Error, WaitTimeout, find_binary, schemas

SMALL = ("--brokers=1", "--coordinators=1")


def test_the_binary_comes_from_the_wheel() -> None:
    assert Path(find_binary()).is_relative_to(sys.prefix)


def test_the_binary_is_found_after_pip_install_target(tmp_path: Path) -> None:
    """pip records the script as ../../bin/brokersim, but puts it below the target."""
    target, wheel = tmp_path / "a/b/libs", metadata.distribution("brokersim")
    shutil.copytree(str(wheel.locate_file("brokersim")), target / "brokersim")
    for name, text in ("METADATA", "Name: brokersim\n"), ("RECORD", "../../bin/brokersim,,\n"):
        (target / "brokersim-1.dist-info").mkdir(exist_ok=True)
        (target / "brokersim-1.dist-info" / name).write_text(text)
    (target / "bin").mkdir()
    (target / "bin/brokersim").touch()
    program = [sys.executable, "-c", "import brokersim; print(brokersim.find_binary())"]
    found = subprocess.check_output(program, env={**os.environ, "PYTHONPATH": str(target)}, text=True)
    assert Path(found.strip()) == target / "bin/brokersim"


def test_the_wheel_has_the_licenses() -> None:
    wheel = metadata.distribution("brokersim")
    assert "Apache License" in (wheel.read_text("licenses/LICENSE") or "")
    assert wheel.read_text("licenses/NOTICES.txt") == subprocess.check_output([find_binary(), "licenses"]).decode()


def test_a_slow_command_raises_wait_timeout() -> None:
    with Cluster(*SMALL, "-t", "orders:1:1") as cluster:
        with pytest.raises(WaitTimeout, match=r"did not finish in 0\.05 s"):
            cluster.do("wait committed orders-0 5", timeout=0.05)
        with pytest.raises(ValueError, match="positive"):
            cluster.do("kill 1", timeout=0)


@pytest.mark.parametrize("encoding", ["ascii", "utf-16"])
def test_the_client_uses_the_token_file(tmp_path: Path, encoding: str) -> None:
    file = tmp_path / "token"
    file.write_text("0123456789abcdef\n", encoding)
    for flags in ("--control-token-file", file), (f"--control-token-file={file}",):
        with Cluster(*SMALL, *flags) as cluster:
            assert cluster.info()["bootstrap_servers"] == cluster.bootstrap_servers


@pytest.mark.parametrize("flag", ["--zookeeper", "--rocketmq"])
def test_a_flag_without_its_port_takes_a_free_one(flag: str) -> None:
    with Cluster(flag, *SMALL) as first, Cluster(*SMALL, flag) as second, Cluster(flag, 0, *SMALL) as third:
        assert len({dict(cluster.info())[flag[2:]] for cluster in (first, second, third)}) == 3


@pytest.mark.brokersim(*SMALL, token="0123456789abcdef")
def test_the_marker_passes_on_the_keywords_of_cluster(kafka_cluster: Cluster) -> None:
    with pytest.raises(Error, match="token is missing"):
        Client(kafka_cluster.url).state()


@pytest.mark.brokersim(brokers=1, topic="orders:1:1")
def test_the_marker_rejects_other_keywords(request: pytest.FixtureRequest) -> None:
    with pytest.raises(TypeError, match="no keyword brokers, topic; pass the flags"):
        request.getfixturevalue("kafka_cluster")


def test_a_wrong_flag_is_reported() -> None:
    with pytest.raises(Error, match="want name:partitions:replicas"):
        Cluster("-t", "orders")


@pytest.mark.brokersim("-t orders:1:3")
def test_the_marker_explains_words_in_one_argument(request: pytest.FixtureRequest) -> None:
    with pytest.raises(Error, match='Pass each word as its own argument: "-t", "orders:1:3"'):
        request.getfixturevalue("kafka_cluster")


def test_start_undoes_a_kill_and_heal_does_not() -> None:
    with Cluster("--brokers=2", "--coordinators=1", "-t", "orders:1:1") as cluster:
        result = cluster.do("kill leader orders-0")
        assert "fault" not in result
        cluster.heal()
        cluster.wait("no-leader orders-0")
        with pytest.raises(WaitTimeout, match=r"to reach 2: the partition has no leader$"):
            cluster.wait("committed orders-0 2", timeout=0.01)
        cluster.do(f"start {result['nodes'][0]}")
        cluster.wait("full-isr")


def test_errors_say_what_went_wrong() -> None:
    with Cluster(*SMALL, "-t", "orders:1:1") as cluster:
        with pytest.raises(Error, match='"7" is none of broker-1'):
            cluster.do("kill 7")
        with pytest.raises(WaitTimeout, match="orders-0 to reach 5: it is 0"):
            cluster.wait("committed orders-0 5", timeout=0.01)
    with pytest.raises(Error, match="no control API responds"):
        cluster.state()


def test_a_token_is_required_if_the_cluster_has_one() -> None:
    with Cluster(*SMALL, token="0123456789abcdef") as cluster:
        assert cluster.info()["bootstrap_servers"] == cluster.bootstrap_servers
        with pytest.raises(Error, match="token is missing"):
            Client(cluster.url).state()


def test_the_cluster_ends_with_its_parent() -> None:
    program = (
        "import brokersim, os, subprocess\n"
        "popen = subprocess.Popen\n"
        "subprocess.Popen = lambda *args, **more: popen(*args, **more, pass_fds=[os.dup(1)])\n"
        "brokersim.Cluster()\n"
        "print('started', flush=True)\n"
        "os._exit(0)\n"
    )
    # The cluster inherits the parent's output, which therefore ends only when both have ended.
    assert subprocess.run([sys.executable, "-c", program], capture_output=True, timeout=60).stdout == b"started\n"


def test_a_failed_test_prints_the_events(pytester: pytest.Pytester) -> None:
    pytester.makepyfile("def test_it(kafka_cluster):\n    kafka_cluster.do('kill 2')\n    assert False")
    result = pytester.runpytest()
    result.assert_outcomes(failed=1)
    result.stdout.fnmatch_lines(["*brokersim events of kafka_cluster*", "*broker 2 is killed"])


def test_the_types_match_the_openapi_document() -> None:
    document = Path(__file__).parents[2] / "cmd/brokersim/internal/control/openapi.json"
    documented = json.loads(document.read_text())["components"]["schemas"]
    types = {name: t for name, t in vars(schemas).items() if typing.is_typeddict(t) and not name.startswith("_")}
    assert "State" in types
    for name, t in types.items():
        assert set(t.__annotations__) == set(documented[name]["properties"]), name
        assert t.__required_keys__ == set(documented[name]["required"]), name
