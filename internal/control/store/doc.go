// Package store changes channels during a release. It publishes the rule document
// of a channel one safe step at a time, waits between the steps until every process follows the new
// rules, and certifies that a colour is drained.
//
// The package has three layers. Each can be used without the next:
//
//   - Pure functions over [sdk.Channel] ([transition.RegisterColor], [transition.SetShare], [transition.StopNewRequests] …) return the document
//     of the next step, or an error that names the rule that forbids the step. [transition.Check] validates
//     any pair of documents. These functions do no I/O.
//   - [Store.Document], [Store.Status], [Store.Lint], [Store.History], [Store.Repair] … read and
//     repair the documents in the [Backend].
//   - The operations [Store.Open], [Store.Share], [Store.Promote], [Store.Close], [Store.Abort],
//     [Store.Finish], [Store.Activate] and [Store.Certify] run the steps in order. Each publish
//     is a compare-and-swap on exactly the document that the wait before it has checked.
//     Operations report their progress as [Event] values.
//
// To continue an interrupted operation, call it again: it continues from the state of the
// document. Two operators cannot damage each other's work; the second one gets [sdk.ErrConflict].
//
// These rules apply to every publish:
//
//   - S1: the document is valid, its revision is the previous one plus 1, and it replaces exactly
//     the document that the last wait has checked.
//   - S2: a colour leaves only if every process of the other colour has converged at a revision
//     in which that other colour is in. No colour comes in while the other one leaves.
//   - S3: a service enters an active channel only after the channel has claimed it in the index.
package store
