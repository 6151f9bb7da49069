// Package quota, which tests need not import, computes the throttle time for a client or replica that exceeds a rate.
//
// A [Bucket] is a leaky bucket that measures one rate against a [Limit]; replication throttles need only that.
// For clients, [OfClient] and [OfAddress] find the quota that applies, and a [UsageTracker] keeps a bucket for each
// [BucketKey], a set of clients that share a quota.
//
// The package is pure: callers pass in the time, and it has no lock. Packages broker and wire enforce the
// delays, and package metadata stores the quotas.
package quota
