// Package preview previews the effects of a plan before it is applied.
//
// [documents] returns the rules that a release publishes. It uses the same functions as the release
// itself. [Look] returns the timeline and the risks. [Simulate] sends requests through the
// documents, with the functions that processes use to decide. The package accesses neither files
// nor the network.
package preview
