// Package manual defines the moves of a release without a plan: which ones are legal, which one
// usually comes next, and how the store executes each.
package manual
