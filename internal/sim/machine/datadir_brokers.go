package machine

import (
	"errors"
	"os"

	"github.com/brokersim/brokersim/event"
	"github.com/brokersim/brokersim/internal/sim/vfs"
)

// ReadMembership returns the nodes of the cluster that a directory holds, if it holds one. It takes no lock,
// and leaves it to OpenDataDir to say what is wrong.
func ReadMembership(path string) (_ Membership, found bool) {
	id, err := (&DataDir{dir: path}).readIdentity()
	if err != nil || id == nil {
		return Membership{}, false
	}
	return id.Membership, true
}

// Membership returns the nodes of the cluster.
func (d *DataDir) Membership() Membership { return d.identity.Membership }

// Add records one more broker and mounts its disk. The disk is marked as wiped until MarkStarted, so that after a crash
// in between, its missing files are not reported as damage.
func (d *DataDir) Add(j AddedBroker) error {
	next := d.identity.With(j)
	node := event.BrokerNode(next.HighestID())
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

// Remove records that a broker was decommissioned. Its files stay until DeleteDecommissioned.
func (d *DataDir) Remove(broker int32) error { return d.writeRoster(d.identity.Without(broker)) }

// DeleteDecommissioned deletes the files of decommissioned brokers.
func (d *DataDir) DeleteDecommissioned() (err error) {
	for _, id := range d.identity.Decommissioned {
		node := event.BrokerNode(id)
		delete(d.disks, node)
		err = errors.Join(err, vfs.RemovePath(d.path(node)), vfs.RemovePath(d.path("."+node)), vfs.RemovePath(d.wipedMarkerPath(node)))
	}
	return err
}

func (d *DataDir) writeRoster(next Membership) error {
	before := d.identity.Membership
	d.identity.Membership = next
	err := d.writeIdentity()
	if err != nil {
		d.identity.Membership = before
	}
	return err
}
