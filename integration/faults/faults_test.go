package faults_test

import (
	"testing"
)

// TestFaults injects all faults one after another into the same processes, because their start
// takes half a minute. The load continues during the whole test.
func TestFaults(t *testing.T) {
	w := newTestCluster(t, newNetwork(t, wires))
	t.Run("a provider dies in a ramp", w.providerDies)
	t.Run("cuts", w.cuts)
	t.Run("edits at the console", w.console)
	t.Run("Nacos crashes", w.crash)
	t.Run("a caller dies", w.callerDies)
	t.Run("the operator dies", w.operatorDies)
}
