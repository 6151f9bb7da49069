// Package quota decides how long whoever exceeds a rate has to wait.
//
// A [Bucket] measures one rate against a [Limit]; replication throttles need no more than that. For
// clients, [OfClient] and [OfAddress] find the quota that counts, and a [Ledger] has a bucket for each
// party that shares one.
//
// The package is pure: it is told the time, and has no lock. It makes nobody wait (broker and wire do)
// and stores no quota (metadata does).
package quota
