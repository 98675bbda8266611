package stopphase

import "testing"

func TestNoRunBeginsAfterClose(t *testing.T) {
	var runs Runs
	runs.Begin()
	ended := runs.Close()
	if runs.Begin() {
		t.Error("a run began after Close")
	}
	select {
	case <-ended:
		t.Fatal("the channel is closed while a run is active")
	default:
	}
	runs.End()
	<-ended
	<-runs.Close()
}
