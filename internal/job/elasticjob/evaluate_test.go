package elasticjob

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// Addresses of the tests: 10.0.0.x is blue, 10.0.1.x is green.
const (
	blue1, blue2   = "10.0.0.1", "10.0.0.2"
	green1, green2 = "10.0.1.1", "10.0.1.2"
	uncolouredIP   = "10.0.2.1"
)

func colorOf(ip string) sdk.Color {
	switch {
	case strings.HasPrefix(ip, "10.0.0."):
		return sdk.Blue
	case strings.HasPrefix(ip, "10.0.1."):
		return sdk.Green
	}
	return sdk.Neutral
}

func testConfig(t interface{ Fatal(...any) }, change ...func(*Config)) *Config {
	c := Config{Servers: []string{"zk"}, Namespace: "ns", ColorOf: colorOf}
	for _, f := range change {
		f(&c)
	}
	full, err := c.withDefaults()
	if err != nil {
		t.Fatal(err)
	}
	return full
}

var (
	startTime      = time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	blueDrained    = sdk.PerColor[desiredState]{Blue: desiredState{Known: true, Closed: true, Revision: 7}, Green: desiredState{Known: true, Revision: 7}}
	bothColorsFull = sdk.PerColor[desiredState]{Blue: desiredState{Known: true}, Green: desiredState{Known: true}}
)

// drainedJob returns a job with a live blue and a live green server. Blue is drained.
func drainedJob() *snapshot {
	return &snapshot{
		Config:  &jobConfig{MonitorExecution: true},
		Servers: map[string]server{blue1: {statusDisabled, 3, 10, 30}, green1: {statusEnabled, 0, 11, 11}},
		Instances: map[string]instance{
			blue1 + "@-@7": {blue1, 20}, green1 + "@-@7": {green1, 21},
		},
		Leader:  green1 + "@-@7",
		Items:   map[int]shardState{0: {Owner: green1 + "@-@7", Changes: 5}, 1: {Owner: green1 + "@-@7", Changes: 5}},
		Records: map[string]disableRecord{blue1: {10, 30}},
	}
}

// checkStep is one check in a test: how the job has changed after a time.
type checkStep struct {
	elapsed time.Duration
	change  func(*snapshot)
}

// Changes of the job.
var (
	noChange           = func(*snapshot) {}
	removeBlueInstance = func(s *snapshot) { delete(s.Instances, blue1+"@-@7") }
)

func markRunning(by string, lasting bool) func(*snapshot) {
	return func(s *snapshot) {
		s.Items[1] = shardState{Owner: by, Changes: 6, Marks: []runMark{{markRunningNode, by, 40, lasting}}}
	}
}

func applyAll(fs ...func(*snapshot)) func(*snapshot) {
	return func(s *snapshot) {
		for _, f := range fs {
			f(s)
		}
	}
}

func withJobConfig(c jobConfig) func(*snapshot) { return func(s *snapshot) { s.Config = &c } }

var statusTests = []struct {
	name   string
	cfg    func(*Config)
	looks  []checkStep
	want   State
	reason string // part of the first reason
}{
	{"idle for less than the window", nil, []checkStep{{0, noChange}}, Draining, "has been idle for less than"},
	{"idle for the whole window", nil, []checkStep{{0, noChange}, {10 * time.Second, noChange}}, Drained, ""},
	{"green keeps running", nil, []checkStep{{0, noChange}, {10 * time.Second, markRunning(green1+"@-@7", false)}}, Drained, ""},
	{"blue still runs an item", nil, []checkStep{{0, markRunning(blue1+"@-@7", false)}, {time.Minute, markRunning(blue1+"@-@7", false)}}, Draining, "shard 1 on 10.0.0.1@-@7: the shard is running"},
	{"the item ends, and the window begins", nil, []checkStep{{0, markRunning(blue1+"@-@7", false)}, {time.Minute, noChange}}, Draining, "has been idle for less than"},
	{"an item that does not end", nil, []checkStep{{0, markRunning(blue1+"@-@7", false)}, {10 * time.Minute, markRunning(blue1+"@-@7", false)}}, Stuck, "shard 1 on 10.0.0.1@-@7: the shard has been running for more than 10m0s"},
	{"killed in a run with failover", nil, []checkStep{{0, markRunning(blue1+"@-@7", true)}, {time.Second, applyAll(markRunning(blue1+"@-@7", true), removeBlueInstance)}}, Draining, "the instance is gone"},
	{"mark remains after the window", nil, []checkStep{{0, markRunning(blue1+"@-@7", true)}, {time.Second, applyAll(markRunning(blue1+"@-@7", true), removeBlueInstance)}, {11 * time.Second, applyAll(markRunning(blue1+"@-@7", true), removeBlueInstance)}}, Stuck, "shard 1 on 10.0.0.1@-@7: the shard is marked as running"},
	{"restarted instance has the same ID", nil, []checkStep{{0, func(s *snapshot) {
		markRunning(blue1+"@-@7", true)(s)
		s.Instances[blue1+"@-@7"] = instance{blue1, 50}
	}}}, Unknown, "before the instance joined"},
	{"session lost in a run", nil, []checkStep{{0, markRunning(blue1+"@-@7", false)}, {time.Second, removeBlueInstance}, {time.Minute, removeBlueInstance}}, Unknown, "shard 1 on 10.0.0.1@-@7: the instance lost its session"},
	{"session lost between the marks and the instances", nil, []checkStep{{0, applyAll(markRunning(blue1+"@-@7", false), removeBlueInstance)}, {time.Second, removeBlueInstance}}, Unknown, "may still be running"},
	{"reconnected in a run", nil, []checkStep{{0, markRunning(blue1+"@-@7", false)}, {time.Second, func(s *snapshot) { s.Instances[blue1+"@-@7"] = instance{blue1, 50} }}}, Unknown, "may still be running"},
	{"interrupted run expires after the run limit", nil, []checkStep{{0, markRunning(blue1+"@-@7", false)}, {time.Second, removeBlueInstance}, {10*time.Minute + time.Second, removeBlueInstance}}, Drained, ""},
	{"marks before 3.0.2", nil, []checkStep{{0, markRunning("", false)}}, Unknown, "before 3.0.2"},
	{"mark without an address", nil, []checkStep{{0, markRunning("hostname-7", false)}}, Unknown, "no valid server address"},
	{"instance without an address", nil, []checkStep{{0, func(s *snapshot) { s.Instances["hostname-7"] = instance{"", 50} }}}, Unknown, "the address of the instance is unknown"},
	{"unusual instance ID with an address", nil, []checkStep{{0, func(s *snapshot) { s.Instances["hostname-7"] = instance{green2, 50} }}, {time.Minute, noChange}}, Drained, ""},
	{"taken over after a crash", nil, []checkStep{{0, func(s *snapshot) {
		s.Items[0] = shardState{Marks: []runMark{{markFailoverNode, blue1 + "@-@7", 40, false}, {markFailoveringNode, blue1 + "@-@7", 41, true}}}
	}}}, Draining, "shard 0 on 10.0.0.1@-@7: the shard is failing over"},
	{"the leader is blue", nil, []checkStep{{0, noChange}, {time.Minute, func(s *snapshot) { s.Leader = blue1 + "@-@7" }}}, Draining, "is still the leader that assigns the shards"},
	{"not monitored", nil, []checkStep{{0, withJobConfig(jobConfig{})}, {time.Hour, withJobConfig(jobConfig{})}}, Unknown, "monitorExecution is off"},
	{"not monitored, and assumed", func(c *Config) { c.Assume = time.Hour }, []checkStep{{0, withJobConfig(jobConfig{})}, {time.Hour, withJobConfig(jobConfig{})}}, Drained, ""},
	{"no config node", nil, []checkStep{{0, func(s *snapshot) { s.Config = nil }}}, Unknown, "has no config node"},
	{"what is left of a deleted job", nil, []checkStep{{0, func(s *snapshot) { *s = snapshot{} }}, {time.Minute, func(s *snapshot) { *s = snapshot{} }}}, Drained, ""},
	{"no other server would run the job", nil, []checkStep{{0, func(s *snapshot) {
		s.Servers[blue1] = server{statusEnabled, 4, 10, 59}
		delete(s.Instances, green1+"@-@7")
	}}}, Held, "no other server would run the job"},
}

func TestStatus(t *testing.T) {
	for _, tt := range statusTests {
		t.Run(tt.name, func(t *testing.T) {
			cfg := testConfig(t)
			if tt.cfg != nil {
				cfg = testConfig(t, tt.cfg)
			}
			var past checkHistory
			var j evaluation
			for _, look := range tt.looks {
				s := drainedJob()
				look.change(s)
				j, past = evaluate(cfg, startTime.Add(look.elapsed), s, blueDrained, past)
			}
			got := j.Status.Blue
			if got.State != tt.want {
				t.Fatalf("got %s, want %s", got, tt.want)
			}
			if tt.reason != "" && !strings.Contains(got.Reasons[0].String(), tt.reason) {
				t.Errorf("got %q, want it to say %q", got.Reasons[0], tt.reason)
			}
			if tt.want == Drained && len(got.Reasons) > 0 {
				t.Errorf("drained, and there is %q", got.Reasons[0])
			}
			if g := j.Status.Green; g.State != Active || len(g.Reasons) > 0 {
				t.Errorf("green: got %s, want it active", g)
			}
		})
	}
}

// TestServerRestartsDuringDrain covers a restart, which enables the server for a moment. That alone starts
// nothing and must not revoke a certificate. A run in that moment must revoke it.
func TestServerRestartsDuringDrain(t *testing.T) {
	cfg := testConfig(t)
	restarted := func(s *snapshot) {
		s.Servers[blue1] = server{statusEnabled, 4, 10, 59}
		delete(s.Instances, blue1+"@-@7")
		s.Instances[blue1+"@-@9"] = instance{blue1, 60}
	}
	again := func(s *snapshot) {
		restarted(s)
		s.Servers[blue1] = server{statusDisabled, 5, 10, 61}
	}
	evaluated := func(checks ...func(*snapshot)) JobStatus {
		var past checkHistory
		var j evaluation
		_, past = evaluate(cfg, startTime, drainedJob(), blueDrained, past)
		for n, change := range checks {
			s := drainedJob()
			change(s)
			j, past = evaluate(cfg, startTime.Add(time.Minute+time.Duration(n)*time.Millisecond), s, blueDrained, past)
		}
		return j.Status.Blue
	}
	if got := evaluated(restarted); got.State != Draining || !strings.Contains(got.String(), "not disabled yet") {
		t.Errorf("while it is enabled: got %s", got)
	}
	if got := evaluated(restarted, again); got.State != Drained || got.Starts != 0 {
		t.Errorf("disabled again: got %s with %d starts, want it drained as before", got, got.Starts)
	}
	short := func(s *snapshot) {
		again(s)
		s.Items[1] = shardState{Owner: blue1 + "@-@9", Changes: 9}
	}
	if got := evaluated(restarted, short); got.State != Draining || got.Starts != 1 {
		t.Errorf("an item was given to it, and something happened to that: got %s with %d starts, want a start", got, got.Starts)
	}
	spread := func(s *snapshot) { s.Items[1] = shardState{Owner: green2 + "@-@1", Changes: 9} }
	if got := evaluated(spread); got.State != Drained || got.Starts != 0 {
		t.Errorf("items were divided anew among green: got %s with %d starts", got, got.Starts)
	}
	old := func(s *snapshot) { s.Items[1] = shardState{Owner: blue1 + "@-@7", Changes: 5} }
	if got := evaluated(old, spread); got.State != Drained || got.Starts != 0 {
		t.Errorf("items have left the disabled server: got %s with %d starts", got, got.Starts)
	}
}

func TestWarnings(t *testing.T) {
	s := drainedJob()
	s.Config = &jobConfig{Failover: true, StaticSharding: true, Strategy: "SINGLE_SHARDING_BALANCE"}
	j, _ := evaluate(testConfig(t), startTime, s, blueDrained, checkHistory{})
	text := strings.Join(j.Status.Blue.Warnings, "\n")
	for _, want := range []string{"monitorExecution", "failover", "SINGLE_SHARDING_BALANCE", "staticSharding"} {
		if !strings.Contains(text, want) {
			t.Errorf("no warning about %s in\n%s", want, text)
		}
	}
}

// TestRequestsReshardingWhenNoServerDoes covers a change of the leader in which all servers check for the leader
// too early, so that none requests resharding.
func TestRequestsReshardingWhenNoServerDoes(t *testing.T) {
	cfg := testConfig(t)
	forgotten := func(change ...func(*snapshot)) []write {
		var past checkHistory
		var j evaluation
		for _, after := range []time.Duration{0, reshardRequestDelay} {
			s := drainedJob()
			s.Items[0] = shardState{Owner: blue1 + "@-@7", Changes: 1}
			for _, f := range change {
				f(s)
			}
			j, past = evaluate(cfg, startTime.Add(after), s, blueDrained, past)
		}
		return j.Writes
	}
	if got := forgotten(); len(got) != 1 || got[0].action != actionReshard {
		t.Errorf("items stay with a disabled server: got %v, want them to be divided anew", got)
	}
	if got := forgotten(func(s *snapshot) { s.Resharding = true }); len(got) != 0 {
		t.Errorf("somebody has asked already: got %v", got)
	}
	if got := forgotten(func(s *snapshot) { s.Config.StaticSharding = true }); len(got) != 0 {
		t.Errorf("the items are never to move: got %v", got)
	}
}

// TestEnabledServerGetsShards covers a server that is enabled during a change of the leader. It gets
// no items unless this program requests resharding.
func TestEnabledServerGetsShards(t *testing.T) {
	open := sdk.PerColor[desiredState]{Blue: desiredState{Known: true}, Green: desiredState{Known: true}}
	for name, tt := range map[string]struct {
		change func(*snapshot)
		want   bool
	}{
		"nobody has asked":     {func(*snapshot) {}, true},
		"the leader has asked": {func(s *snapshot) { s.Resharding = true }, false},
		"the items never move": {func(s *snapshot) { s.Config.StaticSharding = true }, false},
		"no server is enabled": {func(s *snapshot) { s.Records = nil }, false},
	} {
		s := drainedJob()
		tt.change(s)
		j, _ := evaluate(testConfig(t), startTime, s, open, checkHistory{})
		if got := slices.ContainsFunc(j.Writes, func(w write) bool { return w.action == actionReshard }); got != tt.want {
			t.Errorf("%s: writes %v, want resharding %t", name, j.Writes, tt.want)
		}
	}
}

// TestServerEnabledDuringResharding covers a leader that has read the servers just before one is enabled.
func TestServerEnabledDuringResharding(t *testing.T) {
	cfg := testConfig(t)
	for name, tt := range map[string]struct {
		owner string // of shard 0 after the resharding
		want  int
	}{
		"the leader has missed the server": {green1, 1},
		"the leader has seen the server":   {blue1, 0},
	} {
		s := drainedJob()
		s.Resharding = true
		j, past := evaluate(cfg, startTime, s, bothColorsFull, checkHistory{})
		if !enablesServer(j.Writes) {
			t.Fatalf("%s: writes %v, want blue to be enabled", name, j.Writes)
		}
		var writes []write
		for i := range 5 {
			s := drainedJob()
			s.Servers[blue1], s.Records, s.Resharding = server{statusEnabled, 4, 10, 31}, nil, i < 2
			s.Items[0] = shardState{Owner: tt.owner + "@-@7", Changes: 7}
			j, past = evaluate(cfg, startTime.Add(time.Duration(i)*reshardRequestDelay), s, bothColorsFull, past)
			writes = append(writes, j.Writes...)
		}
		if want := slices.Repeat([]write{{action: actionReshard}}, tt.want); !slices.Equal(writes, want) {
			t.Errorf("%s: writes %v, want %v", name, writes, want)
		}
	}
}
