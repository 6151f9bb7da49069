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

// Add records one more broker and mounts its disk. The disk is marked as wiped until MarkStarted, so that after a crash
// in between, its missing files are not reported as damage.
func (d *DataDir) Add(j Joiner) error {
	next := d.identity.With(j)
	node := event.BrokerNode(next.Last())
	if err := os.WriteFile(d.wipedMarkerPath(node), nil, 0o644); err != nil {
		return err
	}
	if err := d.directory(node).Mount(); err != nil {
		return err
	}
	if err := d.writeRoster(next); err != nil { // its sync of the directory covers the marker
		return err
	}
	d.wipedMarkers = append(d.wipedMarkers, d.wipedMarkerPath(node))
	return nil
}

// Remove records that a broker was decommissioned. Its files stay until Sweep.
func (d *DataDir) Remove(broker int32) error { return d.writeRoster(d.identity.Without(broker)) }

// Sweep deletes the files of decommissioned brokers.
func (d *DataDir) Sweep() (err error) {
	for _, id := range d.identity.Gone {
		node := event.BrokerNode(id)
		delete(d.disks, node)
		err = errors.Join(err, vfs.RemovePath(d.path(node)), vfs.RemovePath(d.path("."+node)), vfs.RemovePath(d.wipedMarkerPath(node)))
	}
	return err
}

func (d *DataDir) writeRoster(next Roster) error {
	before := d.identity.Roster
	d.identity.Roster = next
	err := d.writeIdentity()
	if err != nil {
		d.identity.Roster = before
	}
	return err
}
