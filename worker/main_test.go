package worker

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

var errBroken = errors.New("broken")

// testService is the service order in the channel shop. Blue has the new code.
type testService struct {
	t       testing.TB
	source  *sdk.MemorySource
	channel *sdk.Channel
	lists   faultyLists
	loops   sync.Map // has the processes whose loop runs
}

type faultyLists struct {
	job.Memory
	isDown atomic.Bool
}

func (l *faultyLists) Members(ctx context.Context, list string) ([]job.Member, error) {
	if l.isDown.Load() {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	return l.Memory.Members(ctx, list)
}

type testApp struct {
	memberLists
	*sdk.Client
}

func (a testApp) Tracer() *tracing.Tracer        { return tracing.New(a.Client) }
func (testApp) OnNacos(func(nacos.Config) error) {}

// report returns the work of the process and its blockers.
func (a testApp) report() (sdk.Work, string) {
	synctest.Wait()
	of, _ := new(a.State()).Of("shop")
	return of.Work[0], strings.Join(message.Strings(of.Blind), ", ")
}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newTestService(t testing.TB) *testService {
	s := &testService{t: t, channel: &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Idle, Services: []string{"order"},
		Share: sdk.Both(1), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}}
	var err error
	s.source, err = sdk.NewMemorySource(s.channel)
	must(t, err)
	return s
}

func withService(t *testing.T, f func(*testing.T, *testService)) {
	synctest.Test(t, func(t *testing.T) { f(t, newTestService(t)) })
}

// start starts a process. The first letter of its name is that of its colour.
func (s *testService) start(name string) testApp {
	color := map[byte]sdk.Color{'b': sdk.Blue, 'g': sdk.Green}[name[0]]
	return testApp{&s.lists, sdktest.NewClient(s.t, sdk.Identity{Service: "order", Color: color, Boot: name}, s.source)}
}

func succeed(context.Context) error { return nil }

// startLoops starts processes whose loops handle one item a second.
func (s *testService) startLoops(names string, handle func(context.Context) error) (last testApp) {
	for name := range strings.FieldsSeq(names) {
		last = s.start(name)
		must(s.t, Add(last, "mail", func(ctx context.Context, w *Worker) error {
			s.loops.Store(name, true)
			defer s.loops.Delete(name)
			for pause.For(ctx, time.Second) {
				_ = w.Do(ctx, handle)
			}
			return nil
		}))
	}
	return last
}

// publish gives blue a stage and a percentage of the requests.
func (s *testService) publish(stage sdk.Stage, percent int, changes ...func(*sdk.Channel)) {
	s.t.Helper()
	s.channel.Revision++
	ch := s.channel.Clone()
	ch.State, ch.Stage.Blue, ch.Share = sdk.Active, stage, sdk.PerColor[int]{Blue: percent, Green: 100 - percent}
	for _, change := range changes {
		change(ch)
	}
	doc, err := ch.Document()
	must(s.t, err)
	s.source.Put(sdk.ChannelDataID("shop"), doc)
	synctest.Wait()
}

func ramped(ch *sdk.Channel) {
	ch.WorkRamp = &sdk.WorkRamp{Color: sdk.Blue, Groups: []string{"order/worker:mail"}}
}
func onStandby(ch *sdk.Channel) { ch.Standby = sdk.Blue }
func draining(ch *sdk.Channel)  { ch.Drains.Blue.Since = time.Now() }
func aborted(ch *sdk.Channel) {
	ch.Drains.Blue = sdk.Drain{Since: time.Now(), Deadline: time.Now().Add(30 * time.Second)}
}

func (s *testService) wantLoops(after time.Duration, want string) {
	s.t.Helper()
	time.Sleep(after)
	synctest.Wait()
	var names []string
	for name := range s.loops.Range {
		names = append(names, fmt.Sprint(name))
	}
	if slices.Sort(names); strings.Join(names, " ") != want {
		s.t.Fatalf("got loops in %v, want [%s]", names, want)
	}
}
