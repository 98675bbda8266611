// Package layering checks the dependencies between the packages of this module: which packages may
// import each other, and which external libraries they may link. It contains only tests, which read
// the import graph of the whole module with `go list`.
//
// It also checks a rule that no linter supports: tests must not sleep on the real clock.
//
// ARCHITECTURE.md shows the allowed dependencies. A change that adds a top-level package must also
// add its rule here.
package layering
