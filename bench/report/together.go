package main

import (
	"fmt"
	"io/fs"
	"slices"
	"strings"
)

// A figureSet has absolute figures that a reader compares with each other. The speed of a machine varies between
// measurement sessions, so they must come from one.
type figureSet struct {
	name     string
	figures  []figure
	sections []string // that measure the figures
}

func newFigureSet(name string, figures []figure) figureSet {
	set := figureSet{name: name, figures: figures}
	for _, s := range steps {
		if slices.ContainsFunc(figures, s.measures) {
			set.sections = addOnce(set.sections, s.section)
		}
	}
	return set
}

// figureSets returns a set for the README and one for each plot.
func (r *results) figureSets(project fs.FS) ([]figureSet, error) {
	text, err := fs.ReadFile(project, "README.md")
	if err != nil {
		return nil, err
	}
	var absolute []figure
	for _, match := range quoted.FindAllStringSubmatch(string(text), -1) {
		if f := quotes[match[1]].figure; !strings.Contains(f.name, dividedBy) {
			absolute = append(absolute, f)
		}
	}
	sets := []figureSet{newFigureSet("README.md", absolute)}
	drawings := plots(r)
	for _, name := range order {
		sets = append(sets, newFigureSet("the plot "+name, drawings[name].figures()))
	}
	return sets, nil
}

// withRelatedSections adds the sections that share a set with the named ones, directly or through others.
func withRelatedSections(names []string, sets []figureSet) []string {
	names = slices.Clone(names)
	for i := 0; i < len(names); i++ {
		for _, set := range sets {
			if !slices.Contains(set.sections, names[i]) {
				continue
			}
			for _, name := range set.sections {
				names = addOnce(names, name)
			}
		}
	}
	return names
}

// checkChoice rejects steps that would measure only a part of a set.
func checkChoice(chosen []step, sets []figureSet) error {
	names := sectionsOf(chosen)
	if needed := withRelatedSections(names, sets); len(needed) > len(names) {
		return fmt.Errorf("a plot or the README would mix new figures with old ones; use -only %s", strings.Join(needed, ","))
	}
	return nil
}

// checkSessions rejects results in which a set has figures of several measurement sessions.
func (r *results) checkSessions(sets []figureSet) error {
	for _, set := range sets {
		known := slices.DeleteFunc(slices.Clone(set.figures), func(f figure) bool { return len(r.of(f)) == 0 })
		for _, f := range known {
			if r.entries[f].session == r.entries[known[0]].session {
				continue
			}
			return fmt.Errorf("%s would mix measurements, because %s and %s were not measured together; "+
				"use -only %s, or delete the figures of a system that cannot run here from %s",
				set.name, known[0].name, f.name, strings.Join(withRelatedSections(set.sections, sets), ","), figuresFile)
		}
	}
	return nil
}
