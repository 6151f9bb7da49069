package quota

// Ledger is the former name of [UsageTracker].
//
// Deprecated: use UsageTracker.
type Ledger = UsageTracker

// Party is the former name of [BucketKey].
//
// Deprecated: use BucketKey.
type Party = BucketKey

// Rule is the former name of [TakeFunc].
//
// Deprecated: use TakeFunc.
type Rule = TakeFunc

// Settings is the former name of [Lookup].
//
// Deprecated: use Lookup.
type Settings = Lookup
