package main

import (
	"archive/tar"
	"bytes"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"time"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

const (
	userID = 65532 // the usual id of "nonroot"; it is also the group id
	binDir = "/usr/local/bin"
)

// A recipe describes an image of one program. Its paths on this machine are relative to the directory deploy.
type recipe struct {
	source   string            // the directory of the main package
	files    map[string]string // by their paths in the image
	writable []string          // empty directories that the user owns, so that new Docker volumes belong to the user too
	config   v1.Config
}

func brokersimRecipe() recipe {
	return recipe{
		source: "../cmd/brokersim",
		files: map[string]string{
			"/etc/brokersim/defaults.properties": "defaults.properties",
			"/LICENSE":                           "../LICENSE",
			"/NOTICES.txt":                       "../cmd/internal/notices/NOTICES.txt",
		},
		writable: []string{"/data", "/tls"},
		config: v1.Config{
			Env: []string{
				"PATH=" + binDir,
				"BROKERSIM_UP_LISTEN=0.0.0.0",
				"BROKERSIM_UP_PROPERTIES=/etc/brokersim/defaults.properties",
				"BROKERSIM_UP_CONTROL=8080",
				"BROKERSIM_CONTROL=8080",
			},
			ExposedPorts: map[string]struct{}{"9092/tcp": {}, "9093/tcp": {}, "9094/tcp": {}},
			Healthcheck:  &v1.HealthConfig{Test: []string{"CMD", "brokersim", "ready"}, Interval: 5 * time.Second, Timeout: 20 * time.Second},
			Entrypoint:   []string{"brokersim"},
			Cmd:          []string{"up"},
		},
	}
}

func zkCreateRecipe() recipe {
	return recipe{source: "zkcreate", config: v1.Config{Env: []string{"PATH=" + binDir}, Entrypoint: []string{"zkcreate"}}}
}

// image returns the image, which has one layer. It holds no timestamp, so equal inputs give equal digests.
func (r recipe) image(binary []byte, arch string) (v1.Image, error) {
	files, err := r.layer(binary)
	if err != nil {
		return nil, err
	}
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(files)), nil }, tarball.WithCompressedCaching)
	if err != nil {
		return nil, err
	}
	r.config.User = fmt.Sprintf("%d:%d", userID, userID)
	base, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: "linux", Architecture: arch, Config: r.config, RootFS: v1.RootFS{Type: "layers"}})
	if err != nil {
		return nil, err
	}
	return mutate.AppendLayers(base, layer)
}

// layer returns the image's files as a tar archive.
func (r recipe) layer(binary []byte) ([]byte, error) {
	type entry struct {
		tar.Header
		content []byte
	}
	entries := map[string]entry{}
	add := func(name string, h tar.Header, content []byte) {
		entries[name] = entry{h, content}
		for dir := path.Dir(name); dir != "/"; dir = path.Dir(dir) {
			entries[dir] = entry{Header: tar.Header{Typeflag: tar.TypeDir, Mode: 0o755}}
		}
	}
	add(path.Join(binDir, r.config.Entrypoint[0]), tar.Header{Typeflag: tar.TypeReg, Mode: 0o755}, binary)
	for name, source := range r.files {
		content, err := os.ReadFile(source)
		if err != nil {
			return nil, err
		}
		add(name, tar.Header{Typeflag: tar.TypeReg, Mode: 0o644}, content)
	}
	for _, name := range r.writable {
		add(name, tar.Header{Typeflag: tar.TypeDir, Mode: 0o755, Uid: userID, Gid: userID}, nil)
	}

	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	for _, name := range slices.Sorted(maps.Keys(entries)) {
		e := entries[name]
		e.Name, e.Size = name[1:], int64(len(e.content))
		if err := w.WriteHeader(&e.Header); err != nil {
			return nil, err
		}
		if _, err := w.Write(e.content); err != nil {
			return nil, err
		}
	}
	err := w.Close()
	return archive.Bytes(), err
}
