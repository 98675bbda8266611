package elasticjob

import (
	"maps"
	"reflect"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// model is a job with Java programs that act at random. The test applies the writes of evaluate to
// it.
type model struct {
	snapshot           *snapshot
	zxid               int64
	disabledByOperator map[string]bool // servers that an operator has disabled
}

var addresses = []string{blue1, blue2, green1, green2, uncolouredIP}

func (m *model) nextZxid() int64 { m.zxid++; return m.zxid }

// clone returns a deep copy.
func clone(s *snapshot) *snapshot {
	c := *s
	c.Servers, c.Instances, c.Records = maps.Clone(s.Servers), maps.Clone(s.Instances), maps.Clone(s.Records)
	c.Items = map[int]shardState{}
	for k, v := range s.Items {
		v.Marks = slices.Clone(v.Marks)
		c.Items[k] = v
	}
	if s.Config != nil {
		config := *s.Config
		c.Config = &config
	}
	return &c
}

// applyWrites changes the model as jobTree.applyWrite changes ZooKeeper.
func (m *model) applyWrites(w write) {
	switch srv := m.snapshot.Servers[w.ip]; w.action {
	case actionDisable:
		at := m.nextZxid()
		m.snapshot.Servers[w.ip] = server{statusDisabled, srv.Version + 1, srv.CreatedZxid, at}
		m.snapshot.Records[w.ip] = disableRecord{srv.CreatedZxid, at}
	case actionEnable:
		m.snapshot.Servers[w.ip] = server{statusEnabled, srv.Version + 1, srv.CreatedZxid, m.nextZxid()}
		delete(m.snapshot.Records, w.ip)
	case actionDeleteRecord:
		delete(m.snapshot.Records, w.ip)
	case actionReshard:
		m.snapshot.Resharding = true
	}
}

// applyRandomEvent performs one random action of a Java program or an operator.
func (m *model) applyRandomEvent(t *rapid.T, reconnects bool) {
	ip := rapid.SampledFrom(addresses).Draw(t, "ip")
	id := ip + "@-@1"
	srv, there := m.snapshot.Servers[ip]
	_, lives := m.snapshot.Instances[id]
	n := rapid.IntRange(0, 2).Draw(t, "item")
	it := m.snapshot.Items[n]
	switch rapid.IntRange(0, 8).Draw(t, "what") {
	case 0, 1: // an instance starts
		if !there {
			srv.CreatedZxid = m.nextZxid()
		}
		m.snapshot.Servers[ip] = server{statusEnabled, srv.Version + 1, srv.CreatedZxid, m.nextZxid()}
		m.snapshot.Instances[id] = instance{ip, m.nextZxid()}
		delete(m.disabledByOperator, ip)
	case 2: // an instance ends
		delete(m.snapshot.Instances, id)
		it.Marks = slices.DeleteFunc(it.Marks, func(x runMark) bool { return x.Instance == id && !x.IsPersistent })
		m.snapshot.Items[n] = it
	case 3: // an operator disables the server
		if _, recorded := m.snapshot.Records[ip]; there && (!recorded || !reconnects) {
			m.snapshot.Servers[ip] = server{statusDisabled, srv.Version + 1, srv.CreatedZxid, m.nextZxid()}
			m.disabledByOperator[ip] = true
		}
	case 8: // the instance loses its session and joins again
		if lives && reconnects {
			m.snapshot.Servers[ip] = server{srv.Status, srv.Version + 1, srv.CreatedZxid, m.nextZxid()}
			m.snapshot.Instances[id] = instance{ip, m.nextZxid()}
		}
	case 4: // the instance starts an item
		if lives && !srv.isDisabled() && len(it.Marks) == 0 {
			m.snapshot.Items[n] = shardState{Owner: id, Changes: it.Changes + 1, Marks: []runMark{{markRunningNode, id, m.nextZxid(), m.snapshot.Config.Failover}}}
		}
	case 5: // an item ends
		m.snapshot.Items[n] = shardState{Owner: it.Owner, Changes: it.Changes + 1}
	case 6: // the items are assigned again
		m.snapshot.Items[n] = shardState{Owner: id, Changes: it.Changes + 2, Marks: it.Marks}
		m.snapshot.Resharding = false
	case 7: // the server's node is deleted
		if !lives {
			delete(m.snapshot.Servers, ip)
			delete(m.disabledByOperator, ip)
		}
	}
}

// countAvailableServers returns the number of enabled servers with a live instance.
func (m *model) countAvailableServers() (n int) {
	for ip, srv := range m.snapshot.Servers {
		if !srv.isDisabled() && m.snapshot.hasInstance(ip) {
			n++
		}
	}
	return n
}

func TestEvaluateProperties(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		cfg := testConfig(t)
		m := &model{disabledByOperator: map[string]bool{}, snapshot: &snapshot{
			Config:  &jobConfig{MonitorExecution: true, Failover: rapid.Bool().Draw(t, "failover")},
			Servers: map[string]server{}, Instances: map[string]instance{}, Items: map[int]shardState{}, Records: map[string]disableRecord{},
		}}
		// If an operator disables a drained server, this looks the same as an instance that
		// reconnects after the drain. Each test case therefore contains only one of the two.
		reconnects := rapid.Bool().Draw(t, "reconnects")
		wants := bothColorsFull
		var past checkHistory
		at := startTime
		for range rapid.IntRange(1, 40).Draw(t, "steps") {
			if rapid.IntRange(0, 5).Draw(t, "rules") == 0 {
				wants = rapid.SampledFrom([]sdk.PerColor[desiredState]{bothColorsFull, blueDrained, {Green: desiredState{Known: true, Closed: true}}, {}}).Draw(t, "wants")
			} else {
				m.applyRandomEvent(t, reconnects)
			}
			at = at.Add(time.Duration(rapid.IntRange(0, 12).Draw(t, "seconds")) * time.Second)
			past = applyUntilStable(t, cfg, m, at, wants, past)
		}
		applyUntilStable(t, cfg, m, at, bothColorsFull, past)
		for ip, srv := range m.snapshot.Servers {
			if !m.snapshot.hasInstance(ip) {
				continue // its next start enables it
			}
			if rec, recorded := m.snapshot.Records[ip]; recorded {
				t.Fatalf("at full, and %s is still remembered: %v", ip, rec)
			}
			if srv.isDisabled() != m.disabledByOperator[ip] {
				t.Fatalf("at full, %s is %s; disabled by a person: %t", ip, srv.Status, m.disabledByOperator[ip])
			}
		}
	})
}

// applyUntilStable applies the writes of evaluate until there are none left, and checks each step.
func applyUntilStable(t *rapid.T, cfg *Config, m *model, at time.Time, wants sdk.PerColor[desiredState], past checkHistory) checkHistory {
	for round := 0; ; round++ {
		if round > 3 {
			t.Fatal("it does not come to rest")
		}
		seen, before := clone(m.snapshot), m.countAvailableServers()
		j, next := evaluate(cfg, at, seen, wants, past)
		if !reflect.DeepEqual(seen, m.snapshot) {
			t.Fatal("judging has changed what was seen")
		}
		if again, _ := evaluate(cfg, at, seen, wants, past); !reflect.DeepEqual(again, j) {
			t.Fatalf("the same look gives\n%+v and\n%+v", j, again)
		}
		past = next
		if len(j.Writes) == 0 {
			checkDrained(t, cfg, m, at, wants, j, past)
			return past
		}
		for _, w := range j.Writes {
			if c := colorOf(w.ip); w.action != actionReshard && !wants.Of(c).Known {
				t.Fatalf("%s is nobody's business: %+v", w.ip, w)
			}
			if w.action == actionEnable && m.snapshot.Records[w.ip].ServerZxid != m.snapshot.Servers[w.ip].CreatedZxid {
				t.Fatalf("%s was disabled by others: %+v", w.ip, w)
			}
			m.applyWrites(w)
		}
		if before > 0 && m.countAvailableServers() == 0 {
			t.Fatalf("nobody runs the job any more after %+v", j.Writes)
		}
	}
}

// checkDrained compares the reported status with the model.
func checkDrained(t *rapid.T, cfg *Config, m *model, at time.Time, wants sdk.PerColor[desiredState], j evaluation, past checkHistory) {
	for _, c := range sdk.Colors {
		st := j.Status.Of(c)
		if (st.State == Active) == wants.Of(c).Closed {
			t.Fatalf("%s is %s, and closed is %t", c, st.State, wants.Of(c).Closed)
		}
		if st.State != Drained {
			continue
		}
		if quiet := past.idleStartedAt.Of(c); quiet.IsZero() || at.Sub(quiet) < cfg.Window {
			t.Fatalf("%s is drained, and quiet only since %s", c, quiet)
		}
		for ip, srv := range m.snapshot.Servers {
			if colorOf(ip) == c && m.snapshot.hasInstance(ip) && !srv.isDisabled() {
				t.Fatalf("%s is drained, and %s is enabled", c, ip)
			}
		}
		for n, it := range m.snapshot.Items {
			for _, x := range it.Marks {
				if ip, _ := parseInstanceIP(x.Instance); colorOf(ip) == c {
					t.Fatalf("%s is drained, and item %d is marked by %s", c, n, x.Instance)
				}
			}
		}
	}
}
