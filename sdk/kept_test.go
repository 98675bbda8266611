package sdk

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/kept"
)

// otherSource is a source at another location.
type otherSource struct{ Source }

func (otherSource) Location() string { return "another Nacos" }

func TestRestartAfterTheSourceHasLostItsData(t *testing.T) {
	drained := channel(withRevision(5), withShare(0, 1), withStage(Out, Full))
	for name, stored := range map[string]string{"gone": "", "older": document(t, channel(withRevision(2), makeIdle))} {
		path := lastGoodFile(t, drained)
		synctest.Test(t, func(t *testing.T) {
			w := newTestClient(t)
			w.source.Put(catalog.Index, "")
			w.source.Put(ChannelDataID("shop"), stored)
			w.start(WithLastGoodFile(path))
			time.Sleep(time.Minute)
			w.stop()
			c := w.start(WithLastGoodFile(path)) // the first start must not have emptied the file
			defer w.stop()
			time.Sleep(5 * time.Minute)
			if got := c.Rules().StageOf("order", Blue); got != Out {
				t.Errorf("%s: blue is %s, want out", name, got)
			}
			report := c.State()
			copies, err := ReadSections[kept.Copy](&report, kept.Section)
			if err != nil || len(copies) != 2 || len(report.Problems) == 0 {
				t.Fatalf("%s: got copies %v, %v and problems %q; want channel and index", name, copies, err, report.Problems)
			}
			if text, err := copies[0].Text(); text != document(t, drained) {
				t.Errorf("%s: the copy is %q, %v", name, text, err)
			}
			w.publish(channel(withRevision(6), makeIdle))
			w.wantRevision(6)
			if report = c.State(); len(report.Sections)+len(report.Problems) > 0 {
				t.Errorf("%s: after the repair, the report has %v and %q", name, report.Sections, report.Problems)
			}
		})
	}
}

func TestLastGoodFileOfAnotherSourceIsNotDataLoss(t *testing.T) {
	path := lastGoodFile(t, channel())
	synctest.Test(t, func(t *testing.T) {
		w := newTestClient(t)
		w.source.Put(catalog.Index, "")
		var err error
		if w.client, err = NewClient(blueOrderIdentity, otherSource{w.source}, w.options(WithLastGoodFile(path))...); err != nil {
			t.Fatal(err)
		}
		defer w.stop()
		w.wantRevision(0)
		w.wantProblem("")
	})
}

func TestLossWithoutAPushIsFoundByThePoll(t *testing.T) {
	withClient(t, func(t *testing.T, w *testClient) {
		w.source.set(func() { w.source.dropsPushes = true })
		w.source.Put(catalog.Index, "")
		w.source.Put(ChannelDataID("shop"), "")
		time.Sleep(time.Minute)
		synctest.Wait()
		report := w.client.State()
		if copies, err := ReadSections[kept.Copy](&report, kept.Section); err != nil || len(copies) != 2 {
			t.Errorf("got %d copies, %v; want channel and index", len(copies), err)
		}
	})
}
