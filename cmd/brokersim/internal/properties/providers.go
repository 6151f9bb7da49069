package properties

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/brokersim/brokersim/cmd/brokersim/internal/textinput"
)

// Providers replaces references such as ${env:PASSWORD} in values, as Kafka's config providers do (KIP-297).
type Providers struct {
	Config  func(key string) string // returns config.providers and the providers' classes
	Environ []string

	files map[string]map[string]string // the properties of each file that a reference has named
}

// reference matches ${provider:key} and ${provider:path:key}.
var reference = regexp.MustCompile(`\$\{([^}:]*):(?:([^}:]*):)?([^}]*)\}`)

// Expand returns a value with its references replaced. As in Kafka, a reference stays unchanged if config.providers does
// not list its provider; unlisted is then that provider's name.
func (p *Providers) Expand(value string) (expanded, unlisted string, err error) {
	size := len(value)
	expanded = reference.ReplaceAllStringFunc(value, func(text string) string {
		if err != nil {
			return ""
		}
		m := reference.FindStringSubmatch(text)
		if !slices.Contains(strings.Fields(strings.ReplaceAll(p.Config("config.providers"), ",", " ")), m[1]) {
			unlisted = m[1]
			return text
		}
		var found string
		if found, err = p.lookUp(m[1], m[2], m[3]); err != nil {
			err = fmt.Errorf("%.100s of config.providers: %w", text, err)
		} else if size += len(found); size > 2*maxFileBytes {
			err = fmt.Errorf("with the values of config.providers it has more than %d MiB; name smaller files", 2*maxFileBytes>>20)
		}
		return found
	})
	return expanded, unlisted, err
}

func (p *Providers) lookUp(provider, path, key string) (string, error) {
	class := p.Config("config.providers." + provider + ".class")
	switch strings.TrimPrefix(class, "org.apache.kafka.common.config.provider.") {
	case "EnvVarConfigProvider":
		for _, entry := range p.Environ {
			if value, ok := strings.CutPrefix(entry, key+"="); ok {
				return value, nil
			}
		}
		return "", fmt.Errorf("the variable %.60q is not set; set it", key)
	case "DirectoryConfigProvider":
		text, err := ReadFile(filepath.Join(path, filepath.Base(key)))
		return string(text), err
	case "FileConfigProvider":
		return p.lookUpInFile(path, key)
	}
	return "", fmt.Errorf("config.providers.%.40s.class is %.100s; use Kafka's EnvVarConfigProvider, FileConfigProvider or DirectoryConfigProvider",
		provider, cmp.Or(class, "missing"))
}

func (p *Providers) lookUpInFile(path, key string) (string, error) {
	if p.files[path] == nil {
		text, err := ReadFile(path)
		if err != nil {
			return "", err
		}
		all, err := Read(path, bytes.NewReader(text))
		if err != nil {
			return "", err
		}
		if len(p.files) == 0 || len(p.files) >= maxCachedFiles {
			p.files = map[string]map[string]string{}
		}
		p.files[path] = map[string]string{}
		for _, property := range all {
			p.files[path][property.Key] = property.Value
		}
	}
	value, ok := p.files[path][key]
	if !ok {
		return "", fmt.Errorf("the file has no key %.60q; add it", key)
	}
	return value, nil
}

const maxCachedFiles = 16

// ReadFile returns a file that a config names. It rejects a pipe or a device, for which it might wait for ever.
func ReadFile(name string) ([]byte, error) {
	info, err := os.Stat(name)
	if err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxFileBytes {
		return nil, fmt.Errorf("%s is not a regular file of up to %d MiB; is this the right file?", name, maxFileBytes>>20)
	}
	f, err := os.Open(name)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return io.ReadAll(io.LimitReader(f, maxFileBytes))
}

// ReadText is like ReadFile, but returns UTF-8 with LF line endings, however the file was saved.
func ReadText(name string) ([]byte, error) {
	contents, err := ReadFile(name)
	if err != nil {
		return nil, err
	}
	text, err := textinput.Decode(contents)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	return []byte(text), nil
}
