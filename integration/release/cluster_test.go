package release_test

import (
	"fmt"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	channel    = "checkout"
	service    = "order"
	iface      = "bluegreen.release.Order"
	registered = "providers:" + iface + "::"
	group      = "DEFAULT_GROUP"
	rulesGroup = "BG_RELEASE"
	perColor   = 2
	// jitter is the maximum delay of registry writes.
	jitter = 300 * time.Millisecond
	// follow is the additional time in which the calls of callers without the SDK are observed.
	follow = 3 * time.Second
)

// testCluster contains two processes of each colour, the operator, and the callers and subscribers.
type testCluster struct {
	t           *testing.T // owns the processes, because they live longer than a subtest
	server      *nacos.Server
	store       *store.Store
	java        *javacaller.Caller
	plain       *watcher
	blue, green [perColor]*dubbotest.Node
	certified   time.Time
	hidden      time.Time // from this time on, subscribers must not see blue
	reopened    time.Time

	mu        sync.Mutex
	zero, out time.Time // times of the publishes that set blue's share to 0 and its stage to out
}

// newTestCluster starts all processes and activates the channel.
func newTestCluster(t *testing.T) *testCluster {
	t.Helper()
	s := &testCluster{t: t, server: nacos.Shared(t)}
	s.openStore(t)
	for i := range perColor {
		s.blue[i] = s.start(sdk.Blue, 0, "v1")
		s.green[i] = s.start(sdk.Green, 0, "v1")
	}
	s.java = javacaller.Start(t, javacaller.Config{
		Registry: s.server.Addr(), Interface: iface, Methods: []string{dubbotest.Method},
		Request: ";", // a plan without calls
	})
	if err := s.java.Watch(registered, group); err != nil {
		t.Fatal(err)
	}
	s.plain = watchPlainly(t, s.server)
	if _, err := s.store.Activate(t.Context(), channel, sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the Java caller reaches all processes", func() bool {
		tally, err := s.java.Call(20, 0)
		return err == nil && tally.Failed() == 0 && len(tally.Replies) == 2*perColor
	})
	return s
}

// openStore creates the operator's store and the channel.
func (s *testCluster) openStore(t *testing.T) {
	t.Helper()
	n := rulestest.Open(t, s.server.Addr(), rulesGroup)
	s.store = store.New(n, store.WithAuthor("release test"), store.WithReplicas(map[string]int{service: perColor}),
		store.WithPoll(250*time.Millisecond), store.WithSettle(time.Second), store.WithQuiet(2*time.Second),
		store.WithTimeout(eventually.Limit), store.WithObserver(s.on(t)))
	if _, err := s.store.Create(t.Context(), channel, []string{service}); err != nil {
		t.Fatal(err)
	}
	if err := s.store.SetJitter(t.Context(), jitter); err != nil {
		t.Fatal(err)
	}
}

// on records the times at which blue's share became 0 and its stage became out.
func (s *testCluster) on(t *testing.T) func(store.Event) {
	began := time.Now()
	return func(e store.Event) {
		t.Logf("%6.2f s  %s", time.Since(began).Seconds(), e)
		p, published := e.(store.Published)
		if !published {
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		mark(&s.zero, p.Share.Blue == 0)
		mark(&s.out, p.Stage.Blue == sdk.Out)
	}
}

// mark sets the time since which a condition is true.
func mark(since *time.Time, holds bool) {
	switch {
	case !holds:
		*since = time.Time{}
	case since.IsZero():
		*since = time.Now()
	}
}

func (s *testCluster) since() (zero, out time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.zero, s.out
}

func (s *testCluster) start(color sdk.Color, port int, version string) *dubbotest.Node {
	s.t.Helper()
	return dubbotest.Start(s.t, dubbotest.Config{
		App: service, Color: color.String(), Version: version, Registry: s.server.Addr(), RulesGroup: rulesGroup,
		Mode: dubbotest.Interface, Port: port, Provide: []string{iface}, Quick: true,
	})
}

// share publishes a share and waits until the processes have converged.
func (s *testCluster) share(t *testing.T, share sdk.PerColor[int]) {
	t.Helper()
	if _, err := s.store.Share(t.Context(), channel, share); err != nil {
		t.Fatal(err)
	}
}

// call makes n Java calls and returns the number of answers from blue.
func (s *testCluster) call(t *testing.T, n int) (blue int) {
	t.Helper()
	tally, err := s.java.Call(n, 0)
	if err != nil {
		t.Fatal(err)
	}
	if tally.Failed() > tally.GivenUp() {
		t.Errorf("calls: %v, want no failure", tally)
	}
	for text, c := range tally.Replies {
		if color, _ := origin(text); color == "blue" {
			blue += c.N
		}
	}
	return blue
}

// origin returns the colour and version in a reply, which has the form service/colour/port/version.
func origin(reply string) (color, version string) {
	parts := strings.Split(reply, "/")
	if len(parts) != 4 {
		return "", ""
	}
	return parts[1], parts[3]
}

func (s *testCluster) stats(t *testing.T) javacaller.Tally {
	t.Helper()
	stats, err := s.java.LoadStats()
	if err != nil {
		t.Fatal(err)
	}
	return stats
}

// lastCall returns the time of the last call in the load that a version of blue has answered.
func (s *testCluster) lastCall(t *testing.T, version string) (last time.Time) {
	t.Helper()
	for text, c := range s.stats(t).Replies {
		if color, v := origin(text); color == "blue" && v == version && c.Last.After(last) {
			last = c.Last
		}
	}
	if last.IsZero() {
		t.Fatalf("no Java call on blue %s at all", version)
	}
	return last
}

// listedDisabled waits until Nacos contains the records of both blue processes, and checks that
// they are disabled.
func (s *testCluster) listedDisabled(t *testing.T) {
	t.Helper()
	eventually.True(t, "Nacos lists both blue processes", func() bool {
		list, err := s.server.AdminList(t.Context(), group, registered)
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for _, i := range list {
			if i.Port != s.blue[0].Cfg.Port && i.Port != s.blue[1].Cfg.Port {
				continue
			}
			if i.Enabled {
				t.Errorf("port %d is enabled, want a drained process to be born disabled", i.Port)
			}
			n++
		}
		return n == perColor
	})
}

// shown returns the lists that contained other instances than green ones between two times: the
// list that was valid at the start, and the lists that were received later.
func (s *testCluster) shown(from, to time.Time) (found []string) {
	green := map[int]bool{}
	for _, n := range s.green {
		green[n.Cfg.Port] = true
	}
	for _, w := range s.watchers() {
		for i, l := range w.lists {
			replaced := i+1 < len(w.lists) && !w.lists[i+1].at.After(from)
			if replaced || l.at.After(to) {
				continue
			}
			for _, port := range l.ports {
				if !green[port] {
					found = append(found, w.name+" "+strconv.Itoa(port)+fmt.Sprintf(" %.2f s after it was hidden", l.at.Sub(from).Seconds()))
				}
			}
		}
	}
	return found
}
