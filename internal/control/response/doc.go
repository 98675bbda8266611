// Package response decides what a runner does about the health of a release. [Decide] is a pure function of its own
// [State] and an [Input]: the findings, the load and the situation of the release. It cannot read reports or counts.
//
// The shares and holds that it adds belong to the steps of the plan. The steps of a release therefore depend
// neither on its traffic nor on the version of its runner.
//
// Each of these words has one meaning:
//
//   - A hold is a time for which a share stays.
//   - An approach is the series of added shares that leads up to a step, such as the load test.
//   - A move is a share that a finding causes. It is taken back if users fare worse for it.
//   - An experiment is a move that removes one possible cause of harm.
//   - The colour on trial is the one that the verdict judges.
//
// A file uses only the files before it in this list:
//
//   - The words: phase.go, table.go, reasons.go, event.go, action.go and pace.go.
//   - What a decision knows: mode.go, state.go, input.go and decider.go.
//   - What it can do: people.go tells, asks and stops; move.go and approach.go change the share.
//   - The reactions and their modes: fallback.go, compare.go, load.go, jobs.go, experiment.go, witness.go and spare.go.
//   - The end of a wait: completion.go and advance.go.
//   - The order of all rules: decide.go.
package response
