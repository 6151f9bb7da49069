package main

import (
	"archive/tar"
	"debug/elf"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/stretchr/testify/require"
)

// contents returns the headers and the contents of an image's files, by their absolute paths.
func contents(t *testing.T, image v1.Image) (map[string]*tar.Header, map[string]string) {
	headers, texts := map[string]*tar.Header{}, map[string]string{}
	files := mutate.Extract(image)
	defer files.Close()
	for r := tar.NewReader(files); ; {
		h, err := r.Next()
		if err == io.EOF {
			return headers, texts
		}
		require.NoError(t, err)
		text, err := io.ReadAll(r)
		require.NoError(t, err)
		headers["/"+h.Name], texts["/"+h.Name] = h, string(text)
	}
}

func TestBuild_WritesAStaticBinaryThatRunsWithoutRoot(t *testing.T) {
	t.Chdir("..")
	out := filepath.Join(t.TempDir(), "new", "image.tar")
	require.NoError(t, build(brokersimRecipe(), out, "localhost/brokersim:test", "amd64", "v-of-the-test"))
	image, err := tarball.ImageFromPath(out, nil)
	require.NoError(t, err)
	config, err := image.ConfigFile()
	require.NoError(t, err)
	require.Equal(t, "linux/amd64", config.Platform().String())
	require.Equal(t, "65532:65532", config.Config.User)

	headers, texts := contents(t, image)
	require.EqualValues(t, 0o755, headers["/usr/local/bin/brokersim"].Mode)
	require.Equal(t, userID, headers["/data"].Uid)
	require.Contains(t, texts["/etc/brokersim/defaults.properties"], "log.retention.bytes=")
	require.True(t, strings.Contains(texts["/usr/local/bin/brokersim"], "v-of-the-test"))
	require.Contains(t, texts["/LICENSE"], "Apache License")
	require.True(t, strings.Contains(texts["/NOTICES.txt"], "Mozilla Public License"))
	require.True(t, strings.Contains(texts["/usr/local/bin/brokersim"], texts["/NOTICES.txt"]))
	binary, err := elf.NewFile(strings.NewReader(texts["/usr/local/bin/brokersim"]))
	require.NoError(t, err)
	require.Equal(t, elf.EM_X86_64, binary.Machine)
	require.Nil(t, binary.Section(".interp"), "the image has no dynamic loader")
}

func TestBuild_RejectsMistakes(t *testing.T) {
	require.ErrorContains(t, build(brokersimRecipe(), "unused", "no spaces", "amd64", ""), "-tag: want a name")
	require.ErrorContains(t, build(brokersimRecipe(), "unused", "brokersim", "amd64", ""), "in the directory deploy")
}

func TestDockerfile_MatchesTheRecipe(t *testing.T) {
	t.Chdir("..")
	r := brokersimRecipe()
	image, err := r.image(nil, "amd64")
	require.NoError(t, err)
	file, err := image.ConfigFile()
	require.NoError(t, err)
	c := file.Config
	list := func(words []string) string {
		text, err := json.Marshal(words)
		require.NoError(t, err)
		return string(text)
	}
	want := []string{
		"COPY --from=build /out/brokersim " + path.Join(binDir, c.Entrypoint[0]),
		"USER " + c.User,
		"EXPOSE " + strings.Join(slices.Sorted(maps.Keys(c.ExposedPorts)), " "),
		fmt.Sprintf("HEALTHCHECK --interval=%s --timeout=%s CMD %s", c.Healthcheck.Interval, c.Healthcheck.Timeout, list(c.Healthcheck.Test[1:])),
		"ENTRYPOINT " + list(c.Entrypoint),
		"CMD " + list(c.Cmd),
	}
	for _, variable := range c.Env {
		want = append(want, "ENV "+variable)
	}
	for name, source := range r.files {
		want = append(want, "COPY "+path.Join("deploy", source)+" "+name)
	}
	for _, name := range r.writable {
		want = append(want, "COPY --from=build --chown="+c.User+" /out/empty "+name)
	}
	text, err := os.ReadFile("Dockerfile")
	require.NoError(t, err)
	_, stage, _ := strings.Cut(string(text), "FROM scratch\n")
	require.ElementsMatch(t, want, strings.Split(strings.TrimSpace(stage), "\n"))
}
