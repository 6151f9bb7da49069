//go:build !js

// Playground builds a folder of static files in which the viewer and a real cluster run in a browser, without a
// server or an installation. Run it in this repository:
//
//	go run ./cmd/playground DIR
//
// The cluster is this same package compiled to WebAssembly (cluster_js.go), which worker.js runs in a Web Worker.
package main

import (
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/brokersim/brokersim/cmd/internal/notices"
	"github.com/brokersim/brokersim/page"
)

//go:embed worker.js
var worker []byte

func main() {
	if len(os.Args) != 2 || strings.HasPrefix(os.Args[1], "-") {
		fmt.Fprintln(os.Stderr, "usage: go run ./cmd/playground DIR")
		os.Exit(2)
	}
	if err := build(os.Args[1]); err != nil {
		fmt.Fprintln(os.Stderr, "playground:", err)
		os.Exit(1)
	}
	fmt.Printf("The playground is in %s. Copy that folder to any static web server.\n", os.Args[1])
}

func build(dir string) error {
	live := &page.Live{Server: "worker"} // see assets/live.js in package page
	for _, e := range demos() {
		live.Stories = append(live.Stories, page.Story{Name: e.Name, Shows: e.Shows})
	}
	index, err := page.New(title).Page(live)
	if err != nil {
		return err
	}
	goroot, err := exec.Command("go", "env", "GOROOT").Output()
	if err != nil {
		return fmt.Errorf("find Go's installation: %w", err)
	}
	runtime, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(goroot)), "lib", "wasm", "wasm_exec.js"))
	if err != nil {
		return fmt.Errorf("read Go's support script for WebAssembly: %w", err)
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		return err
	}
	for name, content := range map[string][]byte{"index.html": index, "worker.js": worker, "wasm_exec.js": runtime, "NOTICES.txt": []byte(notices.Text)} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o644); err != nil {
			return err
		}
	}
	compile := exec.Command("go", "build", "-ldflags=-s -w", "-trimpath", "-o", filepath.Join(dir, "brokersim.wasm"), "github.com/brokersim/brokersim/cmd/playground")
	compile.Env, compile.Stderr = append(os.Environ(), "GOOS=js", "GOARCH=wasm"), os.Stderr
	if err := compile.Run(); err != nil {
		return fmt.Errorf("compile the cluster to WebAssembly: %w", err)
	}
	return nil
}
