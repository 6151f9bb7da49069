package znode

import "fmt"

// An Error is a ZooKeeper error code.
type Error int32

// The errors that a client can receive.
const (
	ErrRuntimeInconsistency    Error = -2 // an earlier operation of the same multi has failed
	ErrMarshalling             Error = -5
	ErrUnimplemented           Error = -6
	ErrBadArguments            Error = -8
	ErrNoNode                  Error = -101
	ErrNoAuth                  Error = -102
	ErrBadVersion              Error = -103
	ErrNoChildrenForEphemerals Error = -108
	ErrNodeExists              Error = -110
	ErrNotEmpty                Error = -111
	ErrSessionExpired          Error = -112
	ErrInvalidACL              Error = -114
	ErrAuthFailed              Error = -115
	ErrSessionMoved            Error = -118
	ErrNoWatcher               Error = -121
	ErrReconfigDisabled        Error = -123
)

var errorTexts = map[Error]string{
	ErrRuntimeInconsistency: "not attempted", ErrUnimplemented: "unimplemented", ErrBadArguments: "bad arguments",
	ErrNoNode: "no node", ErrNoAuth: "not permitted", ErrBadVersion: "bad version", ErrNoChildrenForEphemerals: "no children for ephemerals",
	ErrNodeExists: "node exists", ErrNotEmpty: "not empty", ErrSessionExpired: "session expired", ErrInvalidACL: "invalid ACL",
	ErrAuthFailed: "authentication failed", ErrSessionMoved: "session moved", ErrNoWatcher: "no watcher",
	ErrMarshalling: "malformed", ErrReconfigDisabled: "no reconfiguration",
}

func (e Error) Error() string { return fmt.Sprintf("%s (%d)", errorTexts[e], int32(e)) }
