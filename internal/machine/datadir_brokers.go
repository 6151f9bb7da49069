package machine

import (
	"errors"
	"os"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/vfs"
)

// RosterIn returns the nodes of the cluster that a directory holds, if it holds one. It takes no lock,
// and leaves it to OpenDataDir to say what is wrong.
func RosterIn(path string) (_ Roster, found bool) {
	id, err := (&DataDir{dir: path}).readIdentity()
	if err != nil || id == nil {
		return Roster{}, false
	}
	return id.Roster, true
}

// Roster returns the nodes of the cluster.
func (d *DataDir) Roster() Roster { return d.identity.Roster }

// Add records one more broker and mounts its disk. Until MarkStarted the disk counts as wiped, so that
// after a crash in between it is not missed.
func (d *DataDir) Add(j Joiner) error {
	next := d.identity.With(j)
	node := event.BrokerNode(next.Last())
	if err := os.WriteFile(d.marker(node), nil, 0o644); err != nil {
		return err
	}
	if err := d.directory(node).Mount(); err != nil {
		return err
	}
	if err := d.record(next); err != nil { // its sync of the directory covers the marker
		return err
	}
	d.wiped = append(d.wiped, d.marker(node))
	return nil
}

// Remove records that a broker is gone. Its files stay until Sweep.
func (d *DataDir) Remove(broker int32) error { return d.record(d.identity.Without(broker)) }

// Sweep deletes the files of the brokers that are gone.
func (d *DataDir) Sweep() (err error) {
	for _, id := range d.identity.Gone {
		node := event.BrokerNode(id)
		delete(d.disks, node)
		err = errors.Join(err, vfs.RemovePath(d.path(node)), vfs.RemovePath(d.path("."+node)), vfs.RemovePath(d.marker(node)))
	}
	return err
}

func (d *DataDir) record(next Roster) error {
	before := d.identity.Roster
	d.identity.Roster = next
	err := d.writeIdentity()
	if err != nil {
		d.identity.Roster = before
	}
	return err
}
