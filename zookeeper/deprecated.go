package zookeeper

// Door is the former name of [Server].
//
// Deprecated: use Server.
type Door = Server

// NewDoor is the former name of [NewServer].
//
// Deprecated: use NewServer.
func NewDoor(cfg Config) *Server { return NewServer(cfg) }
