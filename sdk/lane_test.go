package sdk

import (
	"errors"
	"slices"
	"strings"
	"testing"
)

// lanes returns rules with the lanes f-1, its parent release-2, f-2, and a closing one.
func lanes(t *testing.T) *Rules {
	t.Helper()
	ix, err := ParseIndexStrict(`
apiVersion: bluegreen/v1
revision: 3
channels: {}
owners: {}
lanes:
  release-2: {services: [order, stock]}
  f-1: {parent: release-2, services: [payment, order]}
  f-2: {services: [stock], when: [{attribute: user, in: [ann, bob]}]}
  old: {services: [stock], closing: true, when: [{attribute: user, in: [eve]}]}
settings: {laneHeader: x-lane}
`)
	if err != nil {
		t.Fatal(err)
	}
	return NewRules(FromSource, *ix, nil)
}

func TestServingLane(t *testing.T) {
	rules := lanes(t)
	for _, tt := range []struct {
		lane, service string
		live          []string
		want          string
		missed        bool
	}{
		{"f-1", "payment", []string{"f-1", "release-2"}, "f-1", false},
		{"f-1", "order", []string{"f-1", "release-2"}, "f-1", false},
		{"f-1", "order", []string{"release-2"}, "release-2", true},
		{"f-1", "stock", []string{"release-2", "f-2"}, "release-2", false},
		{"f-1", "stock", []string{"f-1"}, "", true},   // an instance of a service that the lane does not list
		{"f-1", "coupon", []string{"f-1"}, "", false}, // this service is not listed either
		{"f-2", "order", []string{"f-1", "release-2"}, "", false},
		{"gone", "order", []string{"gone"}, "", false},
		{"old", "stock", []string{"old"}, "old", false}, // requests that are already in a closing lane stay in it
	} {
		got, missed := rules.ServingLane(tt.lane, tt.service, func(lane string) bool { return slices.Contains(tt.live, lane) })
		if got != tt.want || missed != tt.missed {
			t.Errorf("%s at %s with %v: served by %q, missed %t; want %q, %t", tt.lane, tt.service, tt.live, got, missed, tt.want, tt.missed)
		}
	}
	if n := testing.AllocsPerRun(100, func() { rules.ServingLane("f-1", "stock", func(string) bool { return false }) }); n != 0 {
		t.Errorf("%v allocations, want 0", n)
	}
}

func TestEnterLane(t *testing.T) {
	rules := lanes(t)
	for _, tt := range []struct {
		name    string
		carried string
		own     string
		header  string
		user    string
		want    string
		ignored Ignored
	}{
		{"nothing", "", "", "", "", "", 0},
		{"carried", "f-1", "f-2", "release-2", "ann", "f-1", 0},
		{"carried, of a lane that is not known here", "f-9", "", "", "", "f-9", 0},
		{"asked for", "", "f-2", "f-1", "ann", "f-1", 0},
		{"asked for one that is not there", "", "", "f-9", "ann", "f-2", IgnoredLane},
		{"asked for one that closes", "", "", "old", "", "", IgnoredLane},
		{"in a process of a lane", "", "f-1", "", "ann", "f-1", 0},
		{"by who it is", "", "", "", "bob", "f-2", 0},
		{"by who it is, but that lane closes", "", "", "", "eve", "", 0},
	} {
		req := Request{Lane: tt.carried, Attributes: func(name string) (string, bool) {
			v := map[string]string{"x-lane": tt.header, "user": tt.user}[name]
			return v, v != ""
		}}
		if got, ignored := rules.EnterLane(Caller{Lane: tt.own}, req); got != tt.want || ignored != tt.ignored {
			t.Errorf("%s: lane %q, ignored %q; want %q, %q", tt.name, got, ignored, tt.want, tt.ignored)
		}
	}
	if !rules.Asks() {
		t.Error("the rules do not ask for attributes")
	}
}

func TestLanesAreChecked(t *testing.T) {
	for _, tt := range []struct{ lanes, want string }{
		{`{F: {services: [a]}}`, `line 5: lanes.F: `},
		{`{f: {services: []}}`, "lanes.f.services: "},
		{`{f: {services: [a, a]}}`, `service "a" is listed twice`},
		{`{f: {services: [a], parent: g}}`, `there is no lane "g"`},
		{`{f: {services: [a], parent: g}, g: {services: [a], parent: h}, h: {services: [a], parent: f}}`, "form a cycle"},
		{`{f: {services: [a], parent: f}}`, "form a cycle"},
		{`{f: {services: [a], when: [{attribute: x, match: "("}]}}`, "when[0]"},
		{`{f: {services: [a], color: blue}}`, "unknown field"},
	} {
		_, err := ParseIndexStrict("apiVersion: bluegreen/v1\nrevision: 1\nchannels: {}\nowners: {}\nlanes: " + tt.lanes + "\nsettings: {}\n")
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s: %v, want %s", tt.lanes, err, tt.want)
		}
	}
	_, err := ParseIndexStrict("apiVersion: bluegreen/v1\nrevision: 1\nchannels: {}\nowners: {}\nsettings: {laneHeader: cookie}\n")
	if err == nil || !strings.Contains(err.Error(), "settings.laneHeader") {
		t.Errorf("cookie as the header: %v", err)
	}
}

func TestLaneOfProcess(t *testing.T) {
	t.Setenv(EnvColor, "")
	t.Setenv(EnvLane, "f-1")
	id, err := IdentityFromEnv("order")
	if err != nil || id.Lane != "f-1" || id.Caller() != (Caller{Service: "order", Lane: "f-1"}) {
		t.Errorf("identity %+v, %v", id, err)
	}
	rules := lanes(t)
	if why := rules.LaneProblem(id); why != "" {
		t.Errorf("a process that the lane names: %s", why)
	}
	id.Service = "coupon"
	if why := rules.LaneProblem(id); !strings.Contains(why, "does not list service coupon") {
		t.Errorf("a process that the lane does not name: %q", why)
	}
	t.Setenv(EnvColor, "blue")
	if _, err := IdentityFromEnv("order"); !errors.Is(err, ErrLaneAndColor) {
		t.Errorf("with a colour: %v", err)
	}
	t.Setenv(EnvColor, "")
	t.Setenv(EnvLane, "F 1")
	if _, err := IdentityFromEnv("order"); !errors.Is(err, ErrLaneName) {
		t.Errorf("with a bad name: %v", err)
	}
}
