// Image builds brokersim's container image as an archive, without a container engine or a base image. Run it in the
// directory deploy, or use "make image". Docker, Podman, containerd, kind and minikube can load the archive.
package main

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

func main() {
	out := flag.String("o", "../dist/brokersim-image.tar", "the archive to write")
	tag := flag.String("tag", "localhost/brokersim:dev", "the name of the image")
	arch := flag.String("arch", runtime.GOARCH, "the processor architecture, such as amd64 or arm64")
	version := flag.String("version", "", "what brokersim --version prints (default: from the build information)")
	zkCreate := flag.Bool("zkcreate", false, "build the image of the ZooKeeper client that test-cluster uses instead")
	flag.Parse()
	if flag.NArg() > 0 {
		fmt.Fprintf(os.Stderr, "image takes only flags, not %q; -h lists them\n", flag.Arg(0))
		os.Exit(2)
	}
	r := brokersimRecipe()
	if *zkCreate {
		r = zkCreateRecipe()
	}
	if err := build(r, *out, *tag, *arch, *version); err != nil {
		fmt.Fprintln(os.Stderr, "image:", err)
		os.Exit(1)
	}
	fmt.Printf("%s holds %s for linux/%s\n", *out, *tag, *arch)
}

func build(r recipe, out, tag, arch, version string) error {
	ref, err := name.NewTag(tag)
	if err != nil {
		return fmt.Errorf("-tag: want a name such as localhost/brokersim:dev: %w", err)
	}
	if _, err := os.Stat(r.source); err != nil {
		return fmt.Errorf("run this program in the directory deploy, or use \"make image\": %w", err)
	}
	binary, err := compile(r.source, arch, version)
	if err != nil {
		return err
	}
	image, err := r.image(binary, arch)
	if err != nil {
		return err
	}
	if err := os.MkdirAll(filepath.Dir(out), 0o755); err != nil {
		return err
	}
	return tarball.WriteToFile(out, ref, image)
}

// compile returns the static Linux binary of the main package in a directory.
func compile(dir, arch, version string) ([]byte, error) {
	temp, err := os.MkdirTemp("", "brokersim-image")
	if err != nil {
		return nil, err
	}
	defer func() { _ = os.RemoveAll(temp) }()
	binary := filepath.Join(temp, "binary")
	cmd := exec.Command("go", "build", "-C", dir, "-trimpath", "-ldflags", "-s -w -X 'main.version="+version+"'", "-o", binary)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0", "GOOS=linux", "GOARCH="+arch)
	cmd.Stderr = os.Stderr
	if err := cmd.Run(); err != nil {
		return nil, fmt.Errorf("go build: %w", err)
	}
	return os.ReadFile(binary)
}
