package gate

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestRareOperationNeedsMoreRequestsNextToASickHost(t *testing.T) {
	j := &healthAnalysis{Trial: Trial{New: blue}, services: []*serviceAnalysis{{name: "web", transitiveCallees: map[string]bool{"order": true}}}}
	sick := Finding{Service: "order", Hosts: "host2"}
	for name, tt := range map[string]struct {
		service string
		bad     int64
		other   Finding
		want    bool
	}{
		"in the same service":   {"order", 5, sick, true},
		"in a caller":           {"web", 5, sick, true},
		"in another service":    {"stock", 5, sick, false},
		"with many failures":    {"order", minBadToLocate, sick, false},
		"no host stands out":    {"order", 5, Finding{Service: "order"}, false},
		"the host is only slow": {"order", 5, Finding{Service: "order", Hosts: "host2", Limit: 1}, false},
	} {
		f := Finding{Service: tt.service, Operation: "/checkout", Bad: sdk.PerColor[int64]{Blue: tt.bad}}
		if got := j.maySickHostExplain(f, []Finding{tt.other}); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
