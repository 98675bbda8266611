// Package release executes a release according to its plan.
// [github.com/bluegreen-go/bluegreen/control] shows the code of a whole release.
//
//   - [NewRunner] returns a runner. With [WithDeployer], your program installs the code.
//   - [Runner.Begin] stores a release, and [Runner.Run] executes it.
//   - [Runner.Get] returns its [record.Record], and [WithObserver] reports each [record.Change].
//   - [Runner.Submit] stores the decision of an operator, such as [record.Continue]. [Runner.Rollback] begins the way back.
//   - [Runner.Abort] moves all traffic to the old code at once.
//
// The state of a release is a document next to the channel's document. Each change of it is a compare-and-swap.
// Therefore a runner can die at any point, and another runner continues the release.
//
// [record.Machine] is a pure state machine: it defines the legal inputs and the next state, and uses
// neither clock nor network.
package release

// Files: loop.go has the loop of Runner.Run, and states.md shows the states. README.md has the packages that do the steps.
