package roster

import (
	"strings"
	"testing"
)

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
		{"pid: 1", "pid: one", "pid"},
		{"channel: checkout", "channel: billing", "billing"},
		{"processes:", "dead: [{boot: a}]\nprocesses:", "reason"},
	} {
		if _, err := parse("checkout", strings.Replace(good, tt.old, tt.bad, 1)); err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: got %v, want %q in it", tt.bad, err, tt.want)
		}
	}
}
