package view

import "github.com/twmb/franz-go/pkg/kmsg"

// Outcome is the former name of [FirstError].
//
// Deprecated: use FirstError.
func Outcome(resp kmsg.Response) error { return FirstError(resp) }

// Refusal is the former name of [Rejection].
//
// Deprecated: use Rejection.
type Refusal = Rejection

// Tool is the former name of [AdminSession].
//
// Deprecated: use AdminSession.
type Tool = AdminSession

// Shows is the former name of [IsReserved].
//
// Deprecated: use IsReserved.
func Shows(path string) bool { return IsReserved(path) }
