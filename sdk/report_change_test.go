package sdk

import (
	"testing"
	"testing/synctest"
)

// After a change of the rules, and until the parts have answered, a report describes only the
// previous revision. Otherwise control would assign the hash to the wrong document.
func TestReportWhileRulesChange(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, _ *recordingReporter, _ *blockingPart) {
		want := map[int64]string{}
		for _, rev := range []int64{5, 6} {
			want[rev] = hashDocument(document(t, channel(withRevision(rev))))
		}
		asked := 0
		w.client.AddPart("peek", PartFunc(func(ch *Channel) []Blocker {
			state := w.client.State()
			if is, ok := state.Of("shop"); !ok || is.Hash != want[is.Revision] {
				t.Errorf("while revision %d is asked for: %+v, want one of %v", ch.Revision, is, want)
			}
			asked++
			return nil
		}))
		w.publish(channel(withRevision(6)))
		w.wantRevision(6)
		synctest.Wait()
		if asked < 2 {
			t.Errorf("asked %d times", asked)
		}
		state := w.client.State()
		if is, _ := state.Of("shop"); is.Revision != 6 || is.Hash != want[6] {
			t.Errorf("in the end %+v, want revision 6", is)
		}
	})
}
