package metadata

import (
	"fmt"
	"maps"
	"slices"
)

// A ConfigEdition says which configs exist. A command that sets configs names its edition: Raft's log
// holds refused requests, too, and a config that was unknown when they came must be unknown whenever
// they are decided again. So a config that can be set at run time is added in an edition of its own.
type ConfigEdition byte

const (
	throttlesEdition ConfigEdition = 1

	// LatestConfigs is the edition that has every config.
	LatestConfigs = throttlesEdition
)

// Check returns ErrInvalidConfig if one of the configs belongs to a later edition.
func (e ConfigEdition) Check(scope ConfigScope, configs map[string]string) error {
	for _, name := range slices.Sorted(maps.Keys(configs)) {
		if def := configIndex[scope][name]; def != nil && def.edition > e {
			return fmt.Errorf("%w: %q is not known", ErrInvalidConfig, name)
		}
	}
	return nil
}

// adds marks a config that earlier editions do not have.
func (e ConfigEdition) adds(defs []ConfigDef) []ConfigDef {
	for i := range defs {
		defs[i].edition = e
	}
	return defs
}
