package stories

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/world"
)

const stillReached = "Nacos has lost these processes, and callers still reach them"

func wantNoHarmOrExcuse(t *testing.T, r world.Result) {
	t.Helper()
	if r.Failed > 0 {
		t.Errorf("got %d failed requests, want none", r.Failed)
	}
	for kind, example := range r.Notes {
		if strings.HasPrefix(kind, "excused") {
			t.Errorf("got %s %s, want no exception", kind, example)
		}
	}
}

// The judge checks the colour of each call, the owner of each message and each run of a job.
func TestColourThatNacosHasLostKeepsItsCalls(t *testing.T) {
	for name, story := range map[string]string{
		"first drain":           "cut-color:stock-green/70s@drain-blue",
		"blue is drained":       "work=jobs,messages protocol=grpc cut-color:stock-green/100s@deploy-blue",
		"blue opens":            "cut-color:order-green/70s@open-blue",
		"old code in the ramp":  "work=jobs,messages cut-color:stock-green/100s@share-blue+2s",
		"new code in the ramp":  "protocol=grpc cut-color:stock-blue/100s@share-blue+2s",
		"entry in the ramp":     "entry=inside cut-color:order-green/70s@share-blue+2s",
		"second drain":          "cut-color:stock-blue/70s@drain-green",
		"green is drained":      "processes=2 cut-color:stock-blue/70s@deploy-green",
		"green gets its share":  "cut-color:stock-green/70s@share-green",
		"Nacos fails meanwhile": "cut-color:stock-green/70s@share-blue+2s outage/20s@share-blue+65s",
	} {
		t.Run(name, func(t *testing.T) {
			r := tell(t, parse(t, "processes=1 rate=4 ramp=quick "+story), 1)
			wantNoHarmOrExcuse(t, r)
			if r.Record.State.Status != record.Completed || !strings.Contains(r.Journal, "this process keeps calling them") {
				t.Errorf("got %+v, want a completed release in which callers have kept the colour", r.Record.State)
			}
		})
	}
}

func TestAbortReturnsToOldCodeThatNacosHasLost(t *testing.T) {
	r := tell(t, parse(t, "processes=1 rate=4 cut-color:stock-green/3m@share-blue+2s get@share-blue+55s abort@share-blue+60s"), 1)
	wantNoHarmOrExcuse(t, r)
	if late := r.LastNewCall - r.Moments["aborting"]; late > 3*time.Second {
		t.Errorf("the new code got a call %v after the abort, want none after 3 s", late)
	}
	for _, source := range []string{`status/\d+: problem`, `get/\d+: `, `runner  warning: the next step waits`} {
		if !regexp.MustCompile(source + `.*stock/green unlisted.*` + stillReached).MatchString(r.Journal) {
			t.Errorf("no line with %q says %q", source, stillReached)
		}
	}
	if regexp.MustCompile(`status/\d+: .*stock/green down`).MatchString(r.Journal) {
		t.Error("status calls stock/green down, want unlisted")
	}
}

func TestBadCodeIsStoppedWhileNacosHasLostTheOldCode(t *testing.T) {
	r := tell(t, parse(t, "processes=1 rate=10 cut-color:stock-green/2m@share-blue+2s bad:stock-fails@share-blue+30s"), 1)
	if late := r.LastNewCall - r.FirstHarm; r.StoppedBy != world.ByVerdict || late > time.Minute {
		t.Errorf("got a stop by %v after %v, want one by the verdict within a minute", r.StoppedBy, late)
	}
}

func TestCallsThatBypassTheOldCodeAreToldAndCounted(t *testing.T) {
	s := parse(t, "processes=1 rate=10 unattended=true kill:stock-green/5m@share-blue+2s get@share-blue+30s")
	s.Plan = "ramp: {steps: [5, 50], hold: 20s}"
	r := tell(t, s, 1)
	before, _, isTold := strings.Cut(r.Journal, "the new code gets far more calls than its share: stock/green bypassed")
	if !isTold || strings.Contains(before, "EVENT get") {
		t.Error("people were not told within 28 s that the new code gets the calls of stock/green")
	}
	if _, after, _ := strings.Cut(r.Journal, "EVENT kill"); regexp.MustCompile(`RULES \d+: active, blue 1 \w+, green 1 `).MatchString(after) {
		t.Error("the share of the new code has risen to 50 %, want it to stay")
	}
	if !regexp.MustCompile(`status/\d+: +stock +\S+ +\S+ +[1-9]\d\d+ `).MatchString(r.Journal) {
		t.Error("status does not show the hundreds of calls that the new stock has got")
	}
}
