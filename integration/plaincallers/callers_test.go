package plaincallers_test

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// propagationDelay is the time after which a caller counts as not following a change.
const propagationDelay = 4 * time.Second

// TestPlainCallersFollowRules is a single test, because each start of a Java process takes seconds. The
// providers adopt the SDK, follow the rules, and are drained.
func TestPlainCallersFollowRules(t *testing.T) {
	f := newProcessGroup(t, dubbotest.All, 2)
	f.migrateProvidersToSDK(t, sampleSize)
	f.measureRuleChanges(t)
	f.drainBlueUnderLoad(t)
}

// TestWhichRecordFieldsAffectCallers measures how callers react to each field of a record.
func TestWhichRecordFieldsAffectCallers(t *testing.T) {
	if !soak.On() && !*updateDocs {
		t.Skipf("no process has the SDK, so only another version of Dubbo changes the result; %s=1 measures it", soak.Env)
	}
	f := newProcessGroup(t, dubbotest.All, 2)
	table := newResultTable("fields", "caller | registration | balancer")
	f.measureColumn(t, table, "as dubbo-go registers", describeEvenSplit)
	for _, fd := range recordFields(time.Now()) {
		f.editProviderRecords(t, fd, f.providers[0], f.providers[1])
		f.measureColumn(t, table, fd.title, fd.describeFraction)
	}
	table.compareWithDocs(t)
}

// ruleStep is a state of the rules, and a column of the table.
type ruleStep struct {
	column                  string
	blueShare               int       // of blue; green has 1
	blueStage               sdk.Stage // of blue
	blueWeight, greenWeight float64   // weights in the registry
	describeFraction        func(part float64) string
}

// blueFraction returns blue's fraction of the weights.
func (s ruleStep) blueFraction() float64 { return s.blueWeight / (s.blueWeight + s.greenWeight) }

// measureRuleChanges measures how callers react to the rules. Each step changes the record of only one
// provider, and changes it so much that a few calls show whether a caller has received it.
func (f *processGroup) measureRuleChanges(t *testing.T) {
	t.Helper()
	rules := rulestest.New(t, f.server.Addr(), f.service)
	publish := func(s ruleStep) {
		rules.Publish(rulestest.Active("release", f.service, sdk.PerColor[int]{Blue: s.blueShare, Green: 1}, sdk.PerColor[sdk.Stage]{Blue: s.blueStage, Green: sdk.Full}))
		f.awaitPushedInstances(t, s.column, func(byPort map[int]javacaller.PushInstance) bool {
			return byPort[f.providers[0].Cfg.Port].Weight == s.blueWeight && byPort[f.providers[1].Cfg.Port].Weight == s.greenWeight
		})
	}
	half := ruleStep{"share 1:1", 1, sdk.Full, 100, 100, describeEvenSplit}
	table := newResultTable("rules", "caller | registration | balancer")
	table.columns = []string{half.column}
	publish(half)
	previous := half
	for _, s := range []ruleStep{
		{"share 9:1", 9, sdk.Full, 100, 11, describeNineToOneSplit}, half,
		{"share 0:1, registered", 0, sdk.Registered, 1, 100, describeZeroShare}, half,
		{"out", 0, sdk.Out, 0, 100, describeDisabledProvider},
	} {
		publish(s)
		for _, c := range f.callers {
			eventually.True(t, c.name()+" no longer follows "+previous.column, func() bool {
				const calls = 80
				return !isPlausibleCount(f.countCallsByProvider(t, c, calls)[0], calls, previous.blueFraction())
			})
			if table.cells[[2]string{c.name(), s.column}] == "" {
				table.setCell(c.name(), s.column, f.sampleAndDescribe(t, c, s, table.documentedCell(t, c.name(), s.column)))
			}
		}
		previous = s
	}
	table.compareWithDocs(t)
}

// sampleAndDescribe takes one sample and returns the text for the table.
func (f *processGroup) sampleAndDescribe(t *testing.T, c *caller, s ruleStep, onPage string) string {
	t.Helper()
	n := f.countCallsByProvider(t, c, sampleSize)[0]
	t.Logf("%s: %s: %d of %d calls on blue", c.name(), s.column, n, sampleSize)
	if n == 0 && onPage == resultOneIn101 { // one of 50 samples contains no such call
		eventually.True(t, c.name()+" calls blue", func() bool { return f.countCallsByProvider(t, c, sampleSize)[0] > 0 })
		return resultOneIn101
	}
	if n > 0 && isPlausibleCount(n, sampleSize, s.blueFraction()) {
		return s.describeFraction(s.blueFraction())
	}
	return s.describeFraction(float64(n) / sampleSize)
}

// measureColumn evaluates the calls of all callers and adds a column to the table.
func (f *processGroup) measureColumn(t *testing.T, table *resultTable, column string, judge func(part float64) string) {
	t.Helper()
	since := time.Now()
	time.Sleep(propagationDelay) // real clock: a caller that ignores the change gives no sign to wait for
	for _, c := range f.callers {
		want := table.documentedCell(t, c.name(), column)
		for {
			part := float64(f.countCallsByProvider(t, c, sampleSize)[0]) / sampleSize
			text := judge(part)
			if text == want || *updateDocs && time.Since(since) > 2*propagationDelay || time.Since(since) > eventually.Limit {
				table.setCell(c.name(), column, text)
				t.Logf("%s: %s: %.3f, %s", c.name(), column, part, text)
				break
			}
		}
	}
}

// countCallsByProvider makes calls and returns how many each provider gets. No call may fail.
func (f *processGroup) countCallsByProvider(t *testing.T, c *caller, calls int) (counts []int) {
	t.Helper()
	got, failed := c.makeCalls(t, calls)
	if failed > 0 {
		t.Errorf("%s: %d of %d calls failed", c.name(), failed, calls)
	}
	for _, p := range f.providers {
		counts = append(counts, got[p.Cfg.Port])
	}
	return counts
}
