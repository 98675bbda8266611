package stories

import (
	"regexp"
	"strings"
	"testing"
)

const (
	avoidsColor    = "nearly all calls to them fail; this process treats them as down"
	downAndFailing = "nearly all calls to its processes fail"
)

// The judge checks that users are served for as long as the other colour can serve them.
func TestZoneFaultInEachPhase(t *testing.T) {
	for name, c := range map[string]struct {
		story string
		// mustAvoid means that only the callers can spare the users. In other stories, the other colour is drained, or
		// the runner may take the share from the failing one.
		mustAvoid bool
	}{
		"baseline":              {"zone:green/2m@start+10s", true},
		"first drain":           {"zone:green/2m@drain-blue", true},
		"blue is drained":       {"zone:green/2m@deploy-blue", false},
		"the drained colour":    {"zone:blue/2m@deploy-blue", false},
		"blue opens":            {"zone:green/2m@open-blue", true},
		"old code in the ramp":  {"zone:green/2m@share-blue+2s", true},
		"new code in the ramp":  {"zone:blue/2m@share-blue+2s", false},
		"second drain":          {"zone:blue/2m@drain-green", false},
		"green is drained":      {"zone:blue/2m@deploy-green", false},
		"green opens":           {"zone:blue/2m@open-green", false},
		"green gets its share":  {"zone:green/2m@share-green", false},
		"last watch":            {"zone:blue/2m@last-watch", false},
		"an early abort":        {"zone:green/5m@share-blue+2s abort@share-blue+8s", true},
		"one service with gRPC": {"protocol=grpc zone:stock-green/2m@share-blue+2s", true},
		"behind an entry":       {"entry=inside zone:stock-green/2m@share-blue+2s", true},
		"the hop of an entry":   {"entry=inside zone:order-green/2m@start+10s", true},
	} {
		t.Run(name, func(t *testing.T) {
			r := tell(t, parse(t, "processes=1 rate=6 "+c.story), 1)
			if !r.Record.State.Over() {
				t.Errorf("got %s, want a release that is over", r.Record.State.StatusText())
			}
			if c.mustAvoid && !strings.Contains(r.Journal, avoidsColor) {
				t.Errorf("no caller has logged %q", avoidsColor)
			}
		})
	}
}

func TestLostColourThatFailsIsDown(t *testing.T) {
	r := tell(t, parse(t, "processes=1 rate=10 zone:stock-green/2m@share-blue+2s get@share-blue+29s abort@share-blue+30s"), 1)
	for _, source := range []string{`status/\d+: problem`, `get/\d+: `, `abort/\d+: .*green cannot take all traffic`} {
		if !regexp.MustCompile(source + `.*stock/green (down )?has no process.*` + downAndFailing).MatchString(r.Journal) {
			t.Errorf("no line with %q says %q", source, downAndFailing)
		}
	}
}
