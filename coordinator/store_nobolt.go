//go:build wasm

package coordinator

import "errors"

// openDatabase always fails on this system: the database needs to map files into memory.
func openDatabase(*Node) (raftStorage, error) {
	return nil, errors.New("Raft's database does not exist on this system; leave out the directory and use memory")
}
