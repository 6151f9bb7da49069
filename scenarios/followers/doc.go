// Package followers tests consumers that read from the nearest replica (KIP-392).
package followers
