package guard

// The guards of secured clusters.
const (
	// CatchUpFirst: a broker serves no request before it has the metadata from before its start, however long that takes.
	CatchUpFirst Guard = 90
	// CoordinatorAuthorizes: the active coordinator checks a forwarded request against its own ACLs, in place of the
	// broker, whose ACLs may be stale.
	CoordinatorAuthorizes Guard = 91
	// RetryKeepsRights: a forwarded request that was executed before is authorized from the metadata of that time.
	RetryKeepsRights Guard = 92
)
