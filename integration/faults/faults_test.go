package faults_test

import (
	"testing"
)

// TestFaultsUnderLoad injects all faults one after another into the same processes, because their start
// takes half a minute. The load continues during the whole test.
func TestFaultsUnderLoad(t *testing.T) {
	w := newTestCluster(t, newTestNetwork(t, linkCount))
	t.Run("a provider dies in a ramp", w.testProviderCrash)
	t.Run("cuts", w.testNetworkOutages)
	t.Run("edits at the console", w.testConsoleEdits)
	t.Run("Nacos crashes", w.testNacosCrashes)
	t.Run("a caller dies", w.testCallerCrash)
	t.Run("the operator dies", w.testOperatorCrash)
}
