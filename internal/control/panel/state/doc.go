// Package state contains what the panel knows about the channels.
//
// A [Poller] reads documents and reports for all viewers, and publishes each result as an immutable
// [Snapshot]. [Operations] contains the actions that run in the background.
package state
