//go:build synctests

package brokertest

// hasSynctestsTag reports whether franz-go was built to hold no mutex while it waits.
const hasSynctestsTag = true
