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
	channelName        = "checkout"
	serviceName        = "order"
	interfaceName      = "bluegreen.release.Order"
	providerRecordName = "providers:" + interfaceName + "::"
	registryGroup      = "DEFAULT_GROUP"
	rulesGroup         = "BG_RELEASE"
	processesPerColor  = 2
	// maxWriteJitter is the maximum delay of registry writes.
	maxWriteJitter = 300 * time.Millisecond
	// lateCallWindow is the additional time in which the calls of callers without the SDK are observed.
	lateCallWindow = 3 * time.Second
)

// testCluster contains two processes of each colour, the operator, and the callers and subscribers.
type testCluster struct {
	t                             *testing.T // owns the processes, because they live longer than a subtest
	server                        *nacos.Server
	store                         *store.Store
	javaCaller                    *javacaller.Caller
	plainWatcher                  *instanceWatcher
	blueProcesses, greenProcesses [processesPerColor]*dubbotest.Node
	certifiedAt                   time.Time
	blueHiddenAt                  time.Time // from this time on, subscribers must not see blue
	reopenedAt                    time.Time

	mu                      sync.Mutex
	zeroShareAt, stageOutAt time.Time // times of the publishes that set blue's share to 0 and its stage to out
}

// newTestCluster starts all processes and activates the channel.
func newTestCluster(t *testing.T) *testCluster {
	t.Helper()
	s := &testCluster{t: t, server: nacos.Shared(t)}
	s.openStore(t)
	for i := range processesPerColor {
		s.blueProcesses[i] = s.startProvider(sdk.Blue, 0, "v1")
		s.greenProcesses[i] = s.startProvider(sdk.Green, 0, "v1")
	}
	s.javaCaller = javacaller.Start(t, javacaller.Config{
		Registry: s.server.Addr(), Interface: interfaceName, Methods: []string{dubbotest.Method},
		Request: ";", // a plan without calls
	})
	if err := s.javaCaller.Watch(providerRecordName, registryGroup); err != nil {
		t.Fatal(err)
	}
	s.plainWatcher = watchWithoutSDK(t, s.server)
	if _, err := s.store.Activate(t.Context(), channelName, sdk.Release{ID: "r1", Stable: sdk.Green}); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the Java caller reaches all processes", func() bool {
		tally, err := s.javaCaller.Call(20, 0)
		return err == nil && tally.Failed() == 0 && len(tally.Replies) == 2*processesPerColor
	})
	return s
}

// openStore creates the operator's store and the channel.
func (s *testCluster) openStore(t *testing.T) {
	t.Helper()
	n := rulestest.Open(t, s.server.Addr(), rulesGroup)
	s.store = store.New(n, store.WithAuthor("release test"), store.WithReplicas(map[string]int{serviceName: processesPerColor}),
		store.WithPoll(250*time.Millisecond), store.WithSettle(time.Second), store.WithQuiet(2*time.Second),
		store.WithTimeout(eventually.Limit), store.WithObserver(s.newEventObserver(t)))
	if _, err := s.store.Create(t.Context(), channelName, []string{serviceName}); err != nil {
		t.Fatal(err)
	}
	if err := s.store.SetJitter(t.Context(), maxWriteJitter); err != nil {
		t.Fatal(err)
	}
}

// newEventObserver records the times at which blue's share became 0 and its stage became out.
func (s *testCluster) newEventObserver(t *testing.T) func(store.Event) {
	began := time.Now()
	return func(e store.Event) {
		t.Logf("%6.2f s  %s", time.Since(began).Seconds(), e)
		p, published := e.(store.Published)
		if !published {
			return
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		trackConditionStart(&s.zeroShareAt, p.Share.Blue == 0)
		trackConditionStart(&s.stageOutAt, p.Stage.Blue == sdk.Out)
	}
}

// trackConditionStart sets the time since which a condition is true.
func trackConditionStart(since *time.Time, holds bool) {
	switch {
	case !holds:
		*since = time.Time{}
	case since.IsZero():
		*since = time.Now()
	}
}

func (s *testCluster) drainPublishTimes() (zero, out time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.zeroShareAt, s.stageOutAt
}

func (s *testCluster) startProvider(color sdk.Color, port int, version string) *dubbotest.Node {
	s.t.Helper()
	return dubbotest.Start(s.t, dubbotest.Config{
		App: serviceName, Color: color.String(), Version: version, Registry: s.server.Addr(), RulesGroup: rulesGroup,
		Mode: dubbotest.Interface, Port: port, Provide: []string{interfaceName}, SkipStopNotice: true,
	})
}

// publishShare publishes a share and waits until the processes have converged.
func (s *testCluster) publishShare(t *testing.T, share sdk.PerColor[int]) {
	t.Helper()
	if _, err := s.store.Share(t.Context(), channelName, share); err != nil {
		t.Fatal(err)
	}
}

// countBlueReplies makes n Java calls and returns the number of answers from blue.
func (s *testCluster) countBlueReplies(t *testing.T, n int) (blue int) {
	t.Helper()
	tally, err := s.javaCaller.Call(n, 0)
	if err != nil {
		t.Fatal(err)
	}
	if tally.Failed() > tally.GivenUp() {
		t.Errorf("calls: %v, want no failure", tally)
	}
	for text, c := range tally.Replies {
		if color, _ := parseReply(text); color == "blue" {
			blue += c.N
		}
	}
	return blue
}

// parseReply returns the colour and version in a reply, which has the form service/colour/port/version.
func parseReply(reply string) (color, version string) {
	parts := strings.Split(reply, "/")
	if len(parts) != 4 {
		return "", ""
	}
	return parts[1], parts[3]
}

func (s *testCluster) javaLoadStats(t *testing.T) javacaller.Tally {
	t.Helper()
	stats, err := s.javaCaller.LoadStats()
	if err != nil {
		t.Fatal(err)
	}
	return stats
}

// lastBlueCallTime returns the time of the last call in the load that a version of blue has answered.
func (s *testCluster) lastBlueCallTime(t *testing.T, version string) (last time.Time) {
	t.Helper()
	for text, c := range s.javaLoadStats(t).Replies {
		if color, v := parseReply(text); color == "blue" && v == version && c.Last.After(last) {
			last = c.Last
		}
	}
	if last.IsZero() {
		t.Fatalf("no Java call on blue %s at all", version)
	}
	return last
}

// checkBlueListedAsDisabled waits until Nacos contains the records of both blue processes, and
// checks that they are disabled.
func (s *testCluster) checkBlueListedAsDisabled(t *testing.T) {
	t.Helper()
	eventually.True(t, "Nacos lists both blue processes", func() bool {
		list, err := s.server.AdminList(t.Context(), registryGroup, providerRecordName)
		if err != nil {
			t.Fatal(err)
		}
		n := 0
		for _, i := range list {
			if i.Port != s.blueProcesses[0].Cfg.Port && i.Port != s.blueProcesses[1].Cfg.Port {
				continue
			}
			if i.Enabled {
				t.Errorf("port %d is enabled, want a drained process to be born disabled", i.Port)
			}
			n++
		}
		return n == processesPerColor
	})
}

// visibleNonGreenInstances returns the lists that contained other instances than green ones between
// two times: the list that was valid at the start, and the lists that were received later.
func (s *testCluster) visibleNonGreenInstances(from, to time.Time) (found []string) {
	green := map[int]bool{}
	for _, n := range s.greenProcesses {
		green[n.Cfg.Port] = true
	}
	for _, w := range s.subscriberHistories() {
		for i, l := range w.lists {
			replaced := i+1 < len(w.lists) && !w.lists[i+1].receivedAt.After(from)
			if replaced || l.receivedAt.After(to) {
				continue
			}
			for _, port := range l.ports {
				if !green[port] {
					found = append(found, w.name+" "+strconv.Itoa(port)+fmt.Sprintf(" %.2f s after it was hidden", l.receivedAt.Sub(from).Seconds()))
				}
			}
		}
	}
	return found
}
