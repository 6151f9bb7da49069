package machine

import "cmp"

// doorListener stands for the name of a listener in the address of a door. No listener can have it.
const doorListener = "ZooKeeper's door"

// NewDoor returns the address at which a coordinator node accepts ZooKeeper's clients. Port 0 is any that
// is not reserved.
func NewDoor(node string, port int, inMemory bool, reserved func(port int) bool) *Address {
	if inMemory {
		return &Address{listener: doorListener, advertised: node, port: cmp.Or(port, 2181)}
	}
	return &Address{listener: doorListener, hosts: []string{"127.0.0.1", "::1"}, port: port, reserved: reserved}
}

// kafka reports whether clients speak Kafka's protocol at the address.
func (a *Address) kafka() bool { return a.listener != doorListener }
