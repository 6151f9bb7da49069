package mirror

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
)

const maxTemplateBytes = 1 << 20

type template struct {
	source  string // as the user has named it
	content string
	mode    fs.FileMode
}

func readTemplate(path string) (template, error) {
	info, err := os.Stat(path)
	if err != nil {
		return template{}, err
	}
	if !info.Mode().IsRegular() || info.Size() > maxTemplateBytes {
		return template{}, fmt.Errorf("%s is not a regular file of at most %d bytes", path, maxTemplateBytes)
	}
	content, err := os.ReadFile(path)
	return template{path, string(content), info.Mode().Perm()}, err
}

func withoutTemplateSuffix(path string) string {
	return strings.TrimSuffix(strings.TrimSuffix(path, ".tmpl"), ".template")
}

// addTemplates gives each template two places: beside its original, and in the working directory if no other template
// or directory has that name there.
func (m *Mirror) addTemplates(paths []string, wd string) error {
	var all []template
	for _, path := range paths {
		t, err := readTemplate(path)
		if err != nil {
			return err
		}
		all = append(all, t)
		name := withoutTemplateSuffix(path)
		place := m.tree.omit(m.here, name)
		if _, taken := m.templates[place]; taken {
			return fmt.Errorf("two templates would be copied to %s; rename one", name)
		}
		if info, err := os.Lstat(name); err == nil && info.IsDir() {
			return fmt.Errorf("%s would be copied to %s, which is a directory; rename the template", path, name)
		}
		if place == "" { // as for /dev/fd/3
			name = filepath.Base(name)
		} else {
			m.templates[place] = t
			m.prefixes = append(m.prefixes, place, absolute(wd, name))
		}
		m.renameArguments(wd, path, name)
	}
	for _, t := range all {
		name := withoutTemplateSuffix(filepath.Base(t.source))
		if info, err := os.Stat(name); err == nil && info.IsDir() {
			continue
		}
		place := m.tree.omit(m.here, name)
		if _, taken := m.templates[place]; !taken {
			m.templates[place] = t
		}
	}
	return nil
}

// renameArguments makes the arguments that name a template, also after "=", name its filled-in copy.
func (m *Mirror) renameArguments(wd, template, filled string) {
	if filepath.IsLocal(filled) {
		filled = "./" + filepath.Clean(filled) // a program's name needs the slash
	}
	for i, arg := range m.args {
		flag, value, _ := strings.Cut(arg, "=")
		_, belowDir, _ := strings.Cut(arg, "{dir}/")
		switch absolute(wd, template) {
		case absolute(wd, arg):
			m.args[i] = filled
		case absolute(wd, value):
			if value != withoutTemplateSuffix(value) {
				m.args[i] = flag + "=" + filled
			}
		case absolute(wd, belowDir):
			m.args[i] = withoutTemplateSuffix(arg)
		}
	}
}

func absolute(wd, path string) string {
	if filepath.IsAbs(path) {
		return filepath.Clean(path)
	}
	return filepath.Join(wd, path)
}

// IsTemplate reports whether a path names a filled-in template, which may exist only in the copies.
func (m *Mirror) IsTemplate(path string) bool {
	dir, _ := filepath.EvalSymlinks(filepath.Dir(absolute(m.here.path, path)))
	_, found := m.templates[filepath.Join(dir, filepath.Base(path))]
	return found
}

// WriteTemplates writes what fill makes of each template.
func (c *Copy) WriteTemplates(fill func(string) string) error {
	for place, t := range c.mirror.templates {
		if err := c.writeFile(c.top+place, t.mode, strings.NewReader(fill(t.content))); err != nil {
			return copyError(err)
		}
	}
	return nil
}
