// Package versionset changes lines, the series of version sets that package sdk/line
// follows. It publishes their documents by compare-and-swap, waits until every process follows
// them, and removes a version set when no unit of work runs on it any more.
//
// This package is frozen: it stays compatible and gets fixes, but no new features.
// It is an extra: no release needs it.
//
// A [Step] is a pure function that returns the next document; [Lines.Move] publishes it. Process
// reports contain the number of units on each set. Before its first unit on a set, a process also
// stores a note ([line.Holder]). If the process disappears, its units may continue to run
// elsewhere. Because of the note, [Lines.Retire] then does not assume that they have ended.
package versionset
