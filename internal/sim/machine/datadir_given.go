package machine

import "fmt"

// Given lists the keys of the users and ACLs that options have given to the cluster in a data directory. A list is nil
// until a start has recorded it, as in the directories of earlier releases.
type Given struct {
	Users []string `json:"users,omitzero"`
	ACLs  []string `json:"acls,omitzero"`
}

// Given returns what earlier starts have recorded. The caller must not change the lists.
func (d *DataDir) Given() Given { return d.identity.Given }

// SetGiven replaces the record.
func (d *DataDir) SetGiven(g Given) error {
	d.identity.Given = g
	if err := d.writeIdentity(); err != nil {
		return fmt.Errorf("DataDir: %w", err)
	}
	return nil
}
