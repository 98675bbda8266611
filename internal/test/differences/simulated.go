package differences

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"math/rand/v2"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/handover"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// Cases share a broker, so their names have prefixes.
func topicPrefix(c *Case) string { return "t-" + c.Name + "-" }
func groupPrefix(c *Case) string { return "g-" + c.Name + "-" }

// simulatedFleet runs one process of each colour inside the test. Requests are function calls.
type simulatedFleet struct {
	*scenario

	rules       *store.Memory
	nameServers []string
	admin       *rmq.Admin
	producer    rocketmq.Producer
	jobs        job.Memory
	ledger      *ledger

	mu        sync.Mutex
	processes map[sdk.Color]*process
}

// process is one process of the service order.
type process struct {
	version string
	tracer  *tracing.Tracer
	sender  rocketmq.Producer
}

func newSimulatedFleet(s *scenario, nameServer string) *simulatedFleet {
	f := &simulatedFleet{scenario: s, rules: store.NewMemory(), nameServers: []string{nameServer}, ledger: newLedger(), processes: map[sdk.Color]*process{}}
	s.connectOperator(f.rules)
	var err error
	f.admin, err = rmq.NewAdmin(f.nameServers, primitive.Credentials{})
	s.must(err)
	s.t.Cleanup(f.admin.Close)
	for _, code := range []Code{s.testCase.Old, s.testCase.New} {
		for group, topics := range code.Groups {
			for topic := range topics {
				s.must(f.admin.EnsureTopic(s.t.Context(), topicPrefix(s.testCase)+topic, 2))
			}
			s.must(f.admin.EnsureGroup(s.t.Context(), groupPrefix(s.testCase)+group))
		}
	}
	f.producer, err = rocketmq.NewProducer(producer.WithNameServer(f.nameServers), producer.WithGroupName(groupPrefix(s.testCase)), producer.WithInstanceName(groupPrefix(s.testCase)),
		producer.WithSendMsgTimeout(eventually.Limit))
	s.must(err)
	s.must(f.producer.Start())
	s.t.Cleanup(func() { _ = f.producer.Shutdown() })
	return f
}

func (f *simulatedFleet) newTracer(id sdk.Identity) *tracing.Tracer {
	id.Boot, id.Start = strconv.FormatUint(rand.Uint64(), 36), time.Now()
	return tracing.New(sdktest.NewClient(f.t, id, f.rules, sdk.WithReporter(f.rules.Reporter()), sdk.WithLogger(slog.New(slog.DiscardHandler))))
}

func (f *simulatedFleet) deploy(color sdk.Color, version string) {
	if old := f.process(color); old != nil {
		sdktest.Shutdown(f.t, old.tracer.Client())
	}
	p := &process{version: version, tracer: f.newTracer(sdk.Identity{Service: "order", Color: color, Version: version})}
	history := mq.Follow(p.tracer.Client())
	messages := rmq.New(p.tracer, rmq.WithHistory(history.History))
	p.sender = messages.Producer(f.producer)
	code := f.testCase.code(version)
	for group, topics := range code.Groups {
		d, err := messages.Driver(rmq.Config{Group: groupPrefix(f.testCase) + group, NameServers: f.nameServers, QueueLock: true})
		f.must(err)
		for topic, expression := range topics {
			selector := consumer.MessageSelector{Type: consumer.TAG, Expression: expression}
			if sql, isSQL := strings.CutPrefix(expression, "SQL "); isSQL {
				selector = consumer.MessageSelector{Type: consumer.SQL92, Expression: sql}
			}
			f.must(d.Subscribe(topicPrefix(f.testCase)+topic, selector, f.handler(color, group)))
		}
		runner, err := d.Run(history)
		f.must(err)
		f.must(runner.Ready(f.t.Context()))
	}
	for name, every := range code.Jobs {
		_, err := job.New(p.tracer, name, job.Every(every), 1, func(context.Context, job.Shard) error {
			f.recordWork(color, "job "+name, func() { f.ledger.jobRuns[version+"/"+name]++ })
			return nil
		}, job.WithCoordinator(&f.jobs))
		f.must(err)
	}
	f.awaitReport(p)
	f.mu.Lock()
	defer f.mu.Unlock()
	f.processes[color] = p
}

// awaitReport blocks until a process has reported all its parts.
func (f *simulatedFleet) awaitReport(p *process) {
	want := p.tracer.Client().State()
	eventually.True(f.t, "the process sends its report", func() bool {
		reports, _ := f.rules.Agents(f.t.Context())
		for _, r := range reports {
			if r.Identity.Boot == want.Identity.Boot {
				return maps.EqualFunc(r.Sections, want.Sections, sameLength) && len(r.Messages.Consumers) == len(want.Messages.Consumers)
			}
		}
		return false
	})
}

func sameLength[T any](a, b []T) bool { return len(a) == len(b) }

func (f *simulatedFleet) process(color sdk.Color) *process {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.processes[color]
}

func (f *simulatedFleet) handler(color sdk.Color, group string) rmq.Handler {
	return func(_ context.Context, msgs ...*primitive.MessageExt) (consumer.ConsumeResult, error) {
		id, err := strconv.Atoi(string(msgs[0].Body))
		f.recordWork(color, "a message", func() { f.ledger.handled[delivery{id, group}] = true })
		return consumer.ConsumeSuccess, err
	}
}

// recordWork enters work of a colour into the ledger.
func (f *simulatedFleet) recordWork(color sdk.Color, what string, enter func()) {
	if f.drainedColors.contains(color) {
		f.t.Errorf("%s has started on %s, which is drained", what, color)
	}
	f.ledger.withLock(enter)
}

func (f *simulatedFleet) startLoad() {
	gateway := f.newTracer(sdk.Identity{Service: "gateway"})
	ctx, cancel := context.WithCancel(context.Background())
	var load sync.WaitGroup
	load.Go(func() {
		for n := 0; pause.For(ctx, 20*time.Millisecond); n++ {
			load.Go(func() {
				if err := f.request(gateway, sdk.Colors[n%2]); err != nil {
					f.t.Errorf("a request has failed: %v", err)
				}
			})
		}
	})
	f.stopLoad = func() { cancel(); load.Wait() }
}

// requestDuration is the time before a request sends its messages. So some messages of an aborted colour
// are sent after it has left its groups.
const requestDuration = 500 * time.Millisecond

// request serves one request. It goes to the given colour unless the gateway decides one.
func (f *simulatedFleet) request(gateway *tracing.Tracer, color sdk.Color) (err error) {
	_, trail := gateway.Start(context.Background(), nil)
	if trail.Open(gateway.Client().Activity()) {
		defer trail.Close()
	}
	if d, isDecided := sdk.Find(trail.Decisions(), channel); isDecided {
		color = d.Color
	}
	p := f.process(color)
	ctx, inner := p.tracer.Receive(context.Background(), trail.Text(), trail.Text() != "")
	if inner.Open(p.tracer.Client().Activity()) {
		defer inner.Close()
	}
	defer p.tracer.Client().Activity().Track("", "request").End()
	pause.For(ctx, requestDuration)
	for _, send := range f.testCase.code(p.version).Sends {
		topic, tag, _ := strings.Cut(send, "/")
		err = errors.Join(err, f.send(ctx, p, &message{topic, tag, p.version}))
	}
	f.recordWork(color, "a request", func() { f.ledger.servedByVersion[p.version]++ })
	return err
}

func (f *simulatedFleet) send(ctx context.Context, p *process, m *message) error {
	var id int
	f.ledger.withLock(func() { id, f.ledger.sent = len(f.ledger.sent), append(f.ledger.sent, nil) })
	_, err := p.sender.SendSync(ctx, primitive.NewMessage(topicPrefix(f.testCase)+m.topic, []byte(strconv.Itoa(id))).WithTag(m.tag))
	switch {
	case err == nil:
		f.ledger.withLock(func() { f.ledger.sent[id] = m })
	case strings.Contains(err.Error(), "CODE: 2,"):
		return nil // a real broker refuses a message if it is busy
	}
	return err
}

func (f *simulatedFleet) migrate() {
	desk, target := handover.New(f.store, f.admin, handover.WithSettle(0), handover.WithPoll(50*time.Millisecond)), handover.Target{Channel: channel}
	_, err := desk.Prepare(f.t.Context(), target)
	f.must(err)
	_, err = desk.Commit(f.t.Context(), target)
	f.must(err)
}

func (f *simulatedFleet) awaitServed(version string) {
	f.t.Helper()
	var before, now int
	f.ledger.withLock(func() { before = f.ledger.servedByVersion[version] })
	eventually.True(f.t, "requests reach "+version, func() bool {
		f.ledger.withLock(func() { now = f.ledger.servedByVersion[version] })
		return now >= before+minRequestsPerVersion
	})
}

func (f *simulatedFleet) verify(version string) {
	f.t.Helper()
	var sent int
	var before map[string]int
	f.ledger.withLock(func() { sent, before = len(f.ledger.sent), maps.Clone(f.ledger.jobRuns) })
	eventually.NoError(f.t, "all messages are handled", func() error { return f.ledger.checkNoneLost(f.testCase, version, sent) })
	for name := range f.testCase.code(version).Jobs {
		eventually.True(f.t, "job "+name+" runs", func() (hasRun bool) {
			f.ledger.withLock(func() { hasRun = f.ledger.jobRuns[version+"/"+name] > before[version+"/"+name] })
			return hasRun
		})
	}
	f.t.Logf("messages so far: %d", sent)
}
