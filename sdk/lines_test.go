package sdk

import (
	"reflect"
	"testing"
	"time"
)

// fakeVersionSetPart is a part that returns the version sets set by the test.
type fakeVersionSetPart struct {
	fakeMessagePart

	report LineReport
}

func (l *fakeVersionSetPart) Section() any {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.report
}

func (l *fakeVersionSetPart) setReport(c *Client, report LineReport) {
	l.mu.Lock()
	l.report = report
	l.mu.Unlock()
	c.Recheck()
	time.Sleep(time.Second)
}

// A report is sent at once if control waits for the change: the revision that the process
// follows, and whether a closed set has units. Changes of the number of units wait for the next
// report.
func TestVersionSetsAreReported(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, w *testClient, r *recordingReporter, _ *blockingPart) {
		part := &fakeVersionSetPart{}
		w.client.AddPart("line", part)
		time.Sleep(time.Second)
		before := r.reportCount()
		open := func(revision, old, now int64, closed bool) LineReport {
			return LineReport{Line: "spark", Revision: revision, Open: []Units{{"3.4", old, closed}, {"3.5", now, false}}}
		}
		for _, tt := range []struct {
			line LineReport
			want int // reports since the start
		}{
			{open(1, 5, 0, false), 1},
			{open(1, 9, 1, false), 1},
			{open(2, 9, 1, true), 2},
			{open(2, 8, 4, true), 2},
			{LineReport{Line: "spark", Revision: 2, Open: []Units{{"3.5", 6, false}}}, 3},
			{LineReport{Line: "spark", Revision: 2, Problem: "broken"}, 4},
		} {
			part.setReport(w.client, tt.line)
			w.wantReportCount(r, before, tt.want)
		}
		if got, _ := r.last(t); !reflect.DeepEqual(got.Lines, []LineReport{part.report}) {
			t.Errorf("got  %+v\nwant %+v", got.Lines, part.report)
		}
	})
}
