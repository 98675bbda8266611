package elasticjob

import (
	"fmt"
	"slices"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestPlanServerWrites(t *testing.T) {
	blueLast := sdk.PerColor[desiredState]{Blue: desiredState{Known: true}, Green: desiredState{Known: true, Closed: true}}
	onlyGreen := sdk.PerColor[desiredState]{Green: desiredState{Known: true}}
	status := func(ip, to string) func(*snapshot) {
		return func(s *snapshot) {
			s.Servers[ip] = server{to, s.Servers[ip].Version + 1, s.Servers[ip].CreatedZxid, 35}
		}
	}
	tests := []struct {
		name   string
		wants  sdk.PerColor[desiredState]
		all    bool
		change []func(*snapshot)
		want   string // action and address
		held   string
	}{
		{"as wanted", blueDrained, false, nil, "[]", "[]"},
		{"started again", blueDrained, false, []func(*snapshot){status(blue1, statusEnabled)}, "[0 10.0.0.1]", "[]"},
		{"enabled, and not joined yet", blueDrained, false, []func(*snapshot){status(blue1, statusEnabled), func(s *snapshot) { delete(s.Instances, blue1+"@-@7") }}, "[0 10.0.0.1]", "[]"},
		{"a server of an earlier life", blueDrained, false, []func(*snapshot){func(s *snapshot) { s.Servers[blue2] = server{statusEnabled, 0, 12, 12} }}, "[]", "[]"},
		{"back at full", bothColorsFull, false, nil, "[1 10.0.0.1]", "[]"},
		{"back at full, and somebody was faster", bothColorsFull, false, []func(*snapshot){status(blue1, statusEnabled)}, "[2 10.0.0.1]", "[]"},
		{"disabled by a person before", bothColorsFull, false, []func(*snapshot){func(s *snapshot) { s.Records = nil }}, "[]", "[]"},
		{"disabled by a person in a later life of the node", bothColorsFull, false, []func(*snapshot){func(s *snapshot) { s.Servers[blue1] = server{statusDisabled, 0, 99, 99} }}, "[2 10.0.0.1]", "[]"},
		{"disabled by a person, once more", bothColorsFull, false, []func(*snapshot){status(blue1, statusDisabled)}, "[2 10.0.0.1]", "[]"},
		{"disabled as before by an instance that has reconnected", bothColorsFull, false, []func(*snapshot){status(blue1, statusDisabled), func(s *snapshot) { s.Instances[blue1+"@-@7"] = instance{blue1, 36} }}, "[1 10.0.0.1]", "[]"},
		{"the server's node is gone", bothColorsFull, false, []func(*snapshot){func(s *snapshot) { delete(s.Servers, blue1) }}, "[2 10.0.0.1]", "[]"},
		{"starts disabled", bothColorsFull, false, []func(*snapshot){func(s *snapshot) { s.Config.Disabled = true }}, "[1 10.0.0.1]", "[]"},
		{"starts disabled, and has started", bothColorsFull, false, []func(*snapshot){func(s *snapshot) {
			s.Config.Disabled = true
			s.Instances[blue1+"@-@9"] = instance{blue1, 31}
		}}, "[2 10.0.0.1]", "[]"},
		{"nobody follows the colour", onlyGreen, false, []func(*snapshot){status(blue1, statusEnabled)}, "[]", "[]"},
		{"no rules", sdk.PerColor[desiredState]{}, false, nil, "[]", "[]"},
		{"the only one at work", blueLast, false, nil, "[1 10.0.0.1]", "[10.0.1.1]"},
		{"the only one at work, and it is asked for", blueLast, true, nil, "[1 10.0.0.1 0 10.0.1.1]", "[]"},
		{"a server without a colour works on", blueLast, false, []func(*snapshot){func(s *snapshot) {
			s.Servers[uncolouredIP], s.Instances[uncolouredIP+"@-@1"] = server{statusEnabled, 0, 13, 13}, instance{uncolouredIP, 22}
		}}, "[1 10.0.0.1 0 10.0.1.1]", "[]"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := drainedJob()
			for _, f := range tt.change {
				f(s)
			}
			writes, held := planServerWrites(testConfig(t, func(c *Config) { c.DisableAll = tt.all }), s, tt.wants)
			var got []string
			for _, w := range writes {
				got = append(got, fmt.Sprint(int(w.action)), w.ip)
			}
			if text := fmt.Sprint(got); text != tt.want {
				t.Errorf("writes: got %s, want %s", text, tt.want)
			}
			if text := fmt.Sprint(slices.Clone(held)); text != tt.held {
				t.Errorf("held: got %s, want %s", text, tt.held)
			}
		})
	}
}
