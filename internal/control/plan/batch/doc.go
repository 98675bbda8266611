// Package batch selects the processes of a service that are restarted next when a
// drained colour gets new code. The first batches are small and the later ones larger, and enough
// processes always stay.
//
// The package is pure: the result of [Rule.Next] depends only on the current processes and on the
// [Last] of the previous batch. The caller may omit [Last]. So another controller can continue
// after the first one has failed. Store.NextBatch calls [Rule.Next] with the processes that
// report.
package batch
