package roster

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// If a roster is too large, the channel's own processes are kept.
func TestOversizedRosterKeepsChannelProcesses(t *testing.T) {
	d := &Document{APIVersion: sdk.APIVersion, Channel: "checkout", Revision: 1, Began: 1, Processes: map[string][]Process{}}
	for i := range 5000 {
		p := Process{Boot: fmt.Sprintf("%012x", i), Host: fmt.Sprintf("pod-of-some-service-%d", i), PID: 1, Start: time.Unix(int64(i), 0).UTC()}
		key := "caller/neutral"
		if i%10 == 0 {
			key = "order/blue"
		}
		d.Processes[key] = append(d.Processes[key], p)
	}
	text, err := d.render(func(s string) bool { return s == "order" }, sdk.MaxDocument)
	if err != nil || len(text) > sdk.MaxDocument || len(text) < sdk.MaxDocument*3/4 {
		t.Fatalf("got %d bytes, %v, want most of %d", len(text), err, sdk.MaxDocument)
	}
	back, err := parse("checkout", text)
	if err != nil {
		t.Fatal(err)
	}
	callers := len(back.Processes["caller/neutral"])
	if len(back.Processes["order/blue"]) != 500 || callers == 0 || back.Unkept != 4500-callers {
		t.Errorf("got %d own, %d callers, %d unkept", len(back.Processes["order/blue"]), callers, back.Unkept)
	}
}

func TestParseRejectsInvalidRoster(t *testing.T) {
	good := "apiVersion: bluegreen/v1\nchannel: checkout\nrevision: 1\nbegan: 2\nprocesses:\n  order/blue:\n    - {boot: a, host: h, pid: 1}\n"
	if _, err := parse("checkout", good); err != nil {
		t.Fatal(err)
	}
	for _, tt := range []struct{ old, bad, want string }{
		{"bluegreen/v1", "v2", "apiVersion"},
		{"order/blue", "order", "SERVICE/COLOUR"},
		{"order/blue", "order/red", "red"},
		{"boot: a, ", "", "boot id"},
		{"began: 2", "began: 0", "positive"},
		{"pid: 1", "pdi: 1", "pdi"},
		{"channel: checkout", "channel: billing", "billing"},
		{"processes:", "dead: [{boot: a}]\nprocesses:", "reason"},
	} {
		if _, err := parse("checkout", strings.Replace(good, tt.old, tt.bad, 1)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %q in it", tt.bad, err, tt.want)
		}
	}
}
