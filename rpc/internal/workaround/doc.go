// Package workaround contains the workarounds for defects of dubbo-go v3.3.3, one file for each
// defect. A file begins with the defect, with what the code does about it, and with the change in
// dubbo-go that makes the file obsolete.
//
// For each defect, TestDubboStillHasTheDefects names the code of dubbo-go that causes it, and fails when this
// code has changed. If the defect is gone, also with a caller or a provider of the version before, delete the file
// with its tests, and call dubbo-go directly in package rpc. Otherwise give the test the new code.
//
// In addition to exported functions, the package relies on these details of v3.3.3. Each has a test
// that fails when the detail changes:
//
//   - the errors of a cluster that has selected no instance (TestCallWhenOnlyInstanceWasDestroyed),
//   - the ring of consistenthashing, which callers in other languages share
//     (TestConsistentHashMatchesDubboRing),
//   - the way in which directories learn of instances that are about to stop
//     (TestClosingInstanceIsNotRemembered).
package workaround
