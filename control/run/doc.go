// Package run is for tools: it executes a release according to its plan.
//
// [Machine] is a pure state machine: it defines the legal inputs and the next state, and uses
// neither clock nor network. states.md shows its states. The state of a release is a document next
// to the channel's document. Each change of it is a compare-and-swap. Therefore a runner can die at
// any point, and another runner continues the release.
//
// This package has the commands of operators, and in loop.go the loop of [Runner.Run]. Its internal packages do
// the rest. The types that they define have their details there.
package run
