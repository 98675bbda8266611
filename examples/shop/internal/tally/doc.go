// Package tally checks whether a release has kept its guarantees. It receives events from the
// processes of the shop and from the load generator, and returns a verdict. It is independent of
// the SDK that it checks: the replies show which process has served which call.
package tally
