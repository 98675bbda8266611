package registry

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/internal/test/memnet"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// cuttableNaming is the connection of one process to the registry.
type cuttableNaming struct {
	namingWithoutPushes
	isCut        atomic.Bool
	losesPackets atomic.Bool // the client has not noticed the cut
}

func (c *cuttableNaming) ServerHealthy() bool { return !c.isCut.Load() }

func (c *cuttableNaming) GetAllServicesInfo(vo.GetAllServiceInfoParam) (model.ServiceList, error) {
	if c.losesPackets.Load() {
		time.Sleep(3 * time.Second) // in the bubble
		return model.ServiceList{}, errors.New("client not connected")
	}
	return model.ServiceList{}, nil
}

// member is a process with its own rules and its own connection to the registry.
type member struct {
	*testProcess
	link     *cuttableNaming
	instance model.Instance // as the registry has listed it
}

func startMember(t *testing.T, id sdk.Identity) *member {
	m := &member{testProcess: &testProcess{t: t, fake: newFakeNaming()}, link: &cuttableNaming{}}
	m.link.fakeNaming = m.fake
	m.source, _ = sdk.NewMemorySource()
	m.publish(channelWithShares(1, 19, sdk.Full, sdk.Full))
	m.client = sdktest.NewClient(t, id, m.source)
	m.naming = Decorate(m.link, m.client)
	synctest.Wait()
	return m
}

// startGreenProvider starts a process whose serving port stays open until the test ends.
func startGreenProvider(t *testing.T, serviceName string, port uint64) *member {
	m, param := startMember(t, sdk.Identity{Service: serviceName, Color: sdk.Green}), registerParam()
	param.Port = port
	if _, err := m.naming.RegisterInstance(param); err != nil {
		t.Fatal(err)
	}
	list, _ := m.fake.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: service})
	m.instance = list[0]
	if l, err := network.Listen(dialAddress(m.instance)); err == nil { // a predecessor may have opened it
		t.Cleanup(func() { l.Close() })
	}
	return m
}

// retentionScene is a caller of the service order, which has port 1 on blue, and ports 2 and 3 on green.
type retentionScene struct {
	caller, green, sibling *member
	blue                   model.Instance

	mu    sync.Mutex
	began time.Time
	lists []string
}

func newRetentionScene(t *testing.T) *retentionScene {
	s := &retentionScene{caller: startMember(t, sdk.Identity{Service: "gateway"}), blue: instanceOf(1, "blue")}
	s.green, s.sibling = startGreenProvider(t, "order", 2), startGreenProvider(t, "order", 3)
	err := s.caller.naming.Subscribe(&vo.SubscribeParam{ServiceName: service, SubscribeCallback: func(list []model.Instance, _ error) {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.lists = append(s.lists, fmt.Sprintf("%v:%v", time.Since(s.began), slices.Sorted(slices.Values(ports(list)))))
	}})
	if err != nil {
		t.Fatal(err)
	}
	s.push(s.blue, s.green.instance)
	return s
}

func (s *retentionScene) push(list ...model.Instance) {
	s.caller.link.callback(list, nil)
	synctest.Wait()
}

// lose cuts green off, and lets the registry drop it.
func (s *retentionScene) lose() {
	s.green.link.isCut.Store(true)
	s.push(s.blue)
}

func (s *retentionScene) wait(d time.Duration) { s.caller.advanceClock(d) }

// replacePresence lists green with the metadata of another provider; "" has none.
func (s *retentionScene) replacePresence(metadata string) {
	s.green.instance.Metadata = maps.Clone(s.green.instance.Metadata)
	s.green.instance.Metadata[presence.MetadataKey] = metadata
	s.push(s.blue, s.green.instance)
}

// listenInPlaceOfPresence makes another server own the presence port of green.
func (s *retentionScene) listenInPlaceOfPresence(t *testing.T) net.Listener {
	l, err := network.Listen("10.0.0.1:4711")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })
	s.replacePresence("4711-ABC")
	return l
}

// history returns the last list of each moment, unless it has not changed.
func (s *retentionScene) history() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	var all []string
	last := ""
	for i, entry := range s.lists {
		at, list, _ := strings.Cut(entry, ":")
		if isReplaced := i+1 < len(s.lists) && strings.HasPrefix(s.lists[i+1], at+":"); !isReplaced && list != last {
			all, last = append(all, entry), list
		}
	}
	return strings.Join(all, " ")
}

type retentionCase struct {
	happen func(*testing.T, *retentionScene)
	want   string // the lists of the caller, with their times
}

func runRetentionCases(t *testing.T, cases map[string]retentionCase) {
	for name, c := range cases {
		t.Run(name, func(t *testing.T) {
			memnet.Test(t, func(t *testing.T) {
				s := newRetentionScene(t)
				s.mu.Lock()
				s.began, s.lists = time.Now(), []string{"0s:[1 2]"}
				s.mu.Unlock()
				c.happen(t, s)
				s.wait(10 * time.Minute)
				if got := s.history(); got != c.want {
					t.Errorf("got %s, want %s", got, c.want)
				}
				s.green.link.losesPackets.Store(false)
				s.wait(time.Minute)
			})
		})
	}
}

func TestCallerKeepsTheLastInstancesOfAColourWhileTheyServe(t *testing.T) {
	runRetentionCases(t, map[string]retentionCase{
		"the provider has lost Nacos": {func(_ *testing.T, s *retentionScene) { s.lose() }, "0s:[1 2]"},
		"the provider has not noticed that": {func(_ *testing.T, s *retentionScene) {
			s.green.link.losesPackets.Store(true)
			s.push(s.blue)
		}, "0s:[1 2]"},
		"the list is empty": {func(_ *testing.T, s *retentionScene) {
			s.green.link.isCut.Store(true)
			s.push()
		}, "0s:[1 2] 10s:[2]"},
		"one after the other": {func(_ *testing.T, s *retentionScene) {
			s.push(s.blue, s.green.instance, s.sibling.instance)
			s.sibling.link.isCut.Store(true)
			s.push(s.blue, s.green.instance)
			s.wait(5 * time.Second)
			s.lose()
			s.wait(time.Minute)
			s.push(s.blue, s.green.instance) // the first one that returns does not get all calls
		}, "0s:[1 2] 5s:[1 2 3]"},
		"the provider returns while the caller has no Nacos": {func(_ *testing.T, s *retentionScene) {
			s.lose()
			s.caller.link.isCut.Store(true)
			s.wait(time.Minute)
			s.green.link.isCut.Store(false)
		}, "0s:[1 2]"},
		"the provider hangs for a moment": {func(_ *testing.T, s *retentionScene) {
			s.lose()
			memnet.Current().Silence("10.0.0.1")
		}, "0s:[1 2] 3s:[1] 4s:[1 2]"},
	})
}

func TestCallerKeepsNoProcessThatHasEnded(t *testing.T) {
	runRetentionCases(t, map[string]retentionCase{
		"it stops": {func(t *testing.T, s *retentionScene) {
			_ = s.green.naming.Shutdown(t.Context())
			s.lose()
		}, "0s:[1]"},
		"it stops later": {func(t *testing.T, s *retentionScene) {
			s.lose()
			s.wait(1500 * time.Millisecond)
			_ = s.green.naming.Shutdown(t.Context())
		}, "0s:[1 2] 1.5s:[1]"},
		"it removes its record": {func(_ *testing.T, s *retentionScene) {
			other := registerParam()
			other.ServiceName = "other"
			_, _ = s.green.naming.RegisterInstance(other)
			_, _ = s.green.naming.DeregisterInstance(vo.DeregisterInstanceParam{ServiceName: service})
			s.lose()
		}, "0s:[1]"},
		"it was killed": {func(t *testing.T, s *retentionScene) {
			_ = s.green.naming.presenceHost.close(t.Context())
			s.lose()
		}, "0s:[1]"},
		"it hangs, or a firewall drops the question": {func(t *testing.T, s *retentionScene) {
			s.listenInPlaceOfPresence(t)
			s.lose()
		}, "0s:[1 2] 250ms:[1]"},
		"another service has its address": {func(t *testing.T, s *retentionScene) {
			successor := startGreenProvider(t, "stock", 2)
			successor.link.isCut.Store(true)
			port, _, _ := strings.Cut(successor.instance.Metadata[presence.MetadataKey], "-")
			_, token, _ := strings.Cut(s.green.instance.Metadata[presence.MetadataKey], "-")
			s.replacePresence(port + "-" + token)
			s.lose()
		}, "0s:[1]"},
		"a program without the SDK has its address": {func(t *testing.T, s *retentionScene) {
			l := s.listenInPlaceOfPresence(t)
			go func() {
				if conn, err := l.Accept(); err == nil {
					_, _ = io.Copy(conn, conn)
					conn.Close()
				}
			}()
			s.lose()
		}, "0s:[1]"},
	})
}

func TestCallerKeepsNothingThatHasLeftOnPurpose(t *testing.T) {
	publishLater := func(change func(*sdk.Channel)) func(*testing.T, *retentionScene) {
		return func(_ *testing.T, s *retentionScene) {
			s.lose()
			s.wait(1500 * time.Millisecond)
			ch := channelWithShares(1, 0, sdk.Full, sdk.Full)
			change(ch)
			s.caller.publish(ch)
		}
	}
	runRetentionCases(t, map[string]retentionCase{
		"its colour is drained": {publishLater(func(ch *sdk.Channel) { ch.Stage.Green = sdk.Out }), "0s:[1 2] 2s:[1]"},
		"the release removes it": {publishLater(func(ch *sdk.Channel) {
			ch.Lacks = &sdk.PerColor[sdk.Lack]{Green: sdk.Lack{Services: []string{"order"}}}
		}), "0s:[1 2] 2s:[1]"},
		"the release ends": {publishLater(func(ch *sdk.Channel) { ch.State, ch.Share = sdk.Idle, sdk.Both(1) }), "0s:[1 2] 2s:[1]"},
		"only the provider knows of the drain": {func(_ *testing.T, s *retentionScene) {
			s.green.publish(channelWithShares(1, 0, sdk.Full, sdk.Out))
			synctest.Wait()
			s.lose()
		}, "0s:[1]"},
		"no release runs": {func(_ *testing.T, s *retentionScene) {
			idle := channelWithShares(1, 1, sdk.Full, sdk.Full)
			idle.State = sdk.Idle
			s.caller.publish(idle)
			synctest.Wait()
			s.lose()
		}, "0s:[1]"},
		"it is disabled in the console": {func(_ *testing.T, s *retentionScene) { s.push(s.blue) }, "0s:[1]"},
		"it is disabled, and loses Nacos later": {func(_ *testing.T, s *retentionScene) {
			s.push(s.blue, s.sibling.instance)
			s.wait(time.Second)
			s.lose()
		}, "0s:[1 3] 1s:[1]"},
		"it returns to Nacos, which hides it": {func(_ *testing.T, s *retentionScene) {
			s.lose()
			s.wait(5500 * time.Millisecond)
			s.green.link.isCut.Store(false)
		}, "0s:[1 2] 15s:[1]"},
		"it has a guard": {func(_ *testing.T, s *retentionScene) {
			s.replacePresence("")
			s.lose()
		}, "0s:[1]"},
	})
}

func TestCallerReportsTheColoursThatItStillReaches(t *testing.T) {
	memnet.Test(t, func(t *testing.T) {
		s := newRetentionScene(t)
		wantSection := func(want string) {
			t.Helper()
			report := s.caller.client.State()
			if got, err := sdk.ReadSections[[]string](&report, presence.Section); err != nil || fmt.Sprint(got) != want {
				t.Errorf("got %v and %v, want %s", got, err, want)
			}
		}
		wantSection("[]")
		s.lose()
		wantSection("[[order/green]]")
		s.push(s.blue, s.green.instance)
		wantSection("[]")
	})
}

// failCallsToGreen lets ten calls a second fail for some seconds.
func (s *retentionScene) failCallsToGreen(seconds int) {
	for range seconds {
		for range 10 {
			s.caller.naming.lostColors().Count("order", outcome.Color(sdk.Green), true)
		}
		s.wait(time.Second)
	}
}

func TestCallerReportsALostColourWhoseCallsFail(t *testing.T) {
	for name, c := range map[string]struct {
		isBlueEnabled bool
		want          string
	}{
		"the other colour serves":      {true, "called [], avoided [[order/green]]"},
		"the other colour is disabled": {false, "called [[order/green]], avoided []"},
	} {
		memnet.Test(t, func(t *testing.T) {
			s := newRetentionScene(t)
			s.blue.Enable = c.isBlueEnabled
			s.lose()
			s.failCallsToGreen(5)
			report := s.caller.client.State()
			called, _ := sdk.ReadSections[[]string](&report, presence.Section)
			avoided, _ := sdk.ReadSections[[]string](&report, presence.FailingSection)
			if got := fmt.Sprintf("called %v, avoided %v", called, avoided); got != c.want {
				t.Errorf("%s: got %s, want %s", name, got, c.want)
			}
		})
	}
}

func TestFailingInstanceStaysOnlyUntilItsColourHasAnother(t *testing.T) {
	runRetentionCases(t, map[string]retentionCase{
		"a new instance registers": {func(_ *testing.T, s *retentionScene) {
			s.lose()
			s.failCallsToGreen(5)
			s.push(s.blue, s.sibling.instance)
		}, "0s:[1 2] 5s:[1 3]"},
	})
}

func TestPresencePortFromTheEnvironment(t *testing.T) {
	for value, wantPort := range map[string]bool{"": true, "off": false, "0": false, "65536": false, "http": false} {
		t.Setenv(envPresencePort, value)
		memnet.Test(t, func(t *testing.T) {
			in := startGreenProvider(t, "order", 2).instance
			if _, got := presence.EndpointOf(in.Ip, in.Metadata); got != wantPort {
				t.Errorf("%q: got the metadata %v, want a presence port: %t", value, in.Metadata, wantPort)
			}
		})
	}
}
