package rmq_test

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"
	"go.opentelemetry.io/otel/propagation"
	"go.opentelemetry.io/otel/trace"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// TestMain runs more tests in parallel than there are processors, because most tests wait.
func TestMain(m *testing.M) {
	if err := flag.Set("test.parallel", "8"); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
	rlog.SetLogLevel("fatal")             // by default it logs to standard output
	primitive.PanicHandler = func(any) {} // it panics if an answer is outstanding at Shutdown
	leakcheck.Main(m)
}

// channel returns an active channel at revision 17 with the given share of blue in percent.
func channel(name string, blue int, services ...string) *sdk.Channel {
	ch := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: name, Revision: 17, State: sdk.Active, Services: services,
		Share: sdk.PerColor[int]{Blue: blue, Green: 100 - blue}, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
	for _, c := range sdk.Colors {
		if ch.Share.Of(c) == 0 {
			ch.Stage = ch.Stage.With(c, sdk.Out)
		}
	}
	return ch
}

func idleChannel(name string, services ...string) *sdk.Channel {
	ch := channel(name, 50, services...)
	ch.State = sdk.Idle
	return ch
}

// newTracer returns the tracer of a process without a colour that has read the channels.
func newTracer(t testing.TB, service string, channels ...*sdk.Channel) *tracing.Tracer {
	t.Helper()
	return newTracerWithIdentity(t, sdk.Identity{Service: service}, channels...)
}

func newTracerWithIdentity(t testing.TB, id sdk.Identity, channels ...*sdk.Channel) *tracing.Tracer {
	t.Helper()
	source, err := sdk.NewMemorySource(channels...)
	if err != nil {
		t.Fatal(err)
	}
	return newTracerWithSource(t, id, source)
}

func newTracerWithSource(t testing.TB, id sdk.Identity, source sdk.Source) *tracing.Tracer {
	t.Helper()
	client := sdktest.NewClient(t, id, source)
	if err := client.WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	return tracing.New(client)
}

func history(t testing.TB, doc string) *mq.History {
	t.Helper()
	h, err := mq.ParseHistory(doc)
	if err != nil {
		t.Fatal(err)
	}
	return h
}

const (
	historyWithOneEpoch  = "apiVersion: bluegreen/v1\nepoch: 1\nmarks: [aaaaaaaa]\nentries: [{service: stock, group: stock, topic: orders, channel: a, from: 1}]\n"
	historyWithTwoEpochs = "apiVersion: bluegreen/v1\nepoch: 2\nmarks: [aaaaaaaa, bbbbbbbb]\nentries: [{service: stock, group: stock, topic: orders, channel: a, from: 1}]\n"
)

func withHistory(h *mq.History) rmq.Option { return rmq.WithHistory(func() *mq.History { return h }) }

var standardPropagator = propagation.NewCompositeTextMapPropagator(propagation.TraceContext{}, propagation.Baggage{})

// tracedContext returns a context in a trace, with the given number as span ID.
func tracedContext(ctx context.Context, span byte) context.Context {
	return trace.ContextWithSpanContext(ctx, trace.NewSpanContext(trace.SpanContextConfig{
		TraceID: trace.TraceID{1, 2, 3, span}, SpanID: trace.SpanID{span}, TraceFlags: trace.FlagsSampled,
	}))
}

// sendCall is one call that a fake producer received.
type sendCall struct {
	sendForm string
	ctx      context.Context
	messages []map[string]string // properties of each message
}

// fakeProducer is a producer of both kinds that records its calls. Its type parameter is the client's
// callback type, which is not exported.
type fakeProducer[Callback any] struct {
	calls []sendCall
	err   error
}

var (
	errSend = errors.New("no broker")
	reply   = primitive.NewMessage("replies", nil)
)

// newFakeProducer infers the type of the callback from the client's interface.
func newFakeProducer[Callback any](func(rocketmq.Producer, context.Context, time.Duration, Callback, *primitive.Message) error) *fakeProducer[Callback] {
	return &fakeProducer[Callback]{}
}

func (f *fakeProducer[_]) record(ctx context.Context, form string, msgs ...*primitive.Message) error {
	s := sendCall{sendForm: form, ctx: ctx}
	for _, m := range msgs {
		s.messages = append(s.messages, m.GetProperties())
	}
	f.calls = append(f.calls, s)
	return f.err
}

func (f *fakeProducer[_]) Start() error    { return f.record(context.Background(), "start") }
func (f *fakeProducer[_]) Shutdown() error { return f.record(context.Background(), "shutdown") }

func (f *fakeProducer[_]) SendSync(ctx context.Context, msgs ...*primitive.Message) (*primitive.SendResult, error) {
	return &primitive.SendResult{MsgID: "sync"}, f.record(ctx, "sync", msgs...)
}

func (f *fakeProducer[_]) SendAsync(ctx context.Context, done func(context.Context, *primitive.SendResult, error), msgs ...*primitive.Message) error {
	done(ctx, &primitive.SendResult{MsgID: "async"}, nil)
	return f.record(ctx, "async", msgs...)
}

func (f *fakeProducer[_]) SendOneWay(ctx context.Context, msgs ...*primitive.Message) error {
	return f.record(ctx, "one-way", msgs...)
}

func (f *fakeProducer[_]) Request(ctx context.Context, _ time.Duration, msg *primitive.Message) (*primitive.Message, error) {
	return reply, f.record(ctx, "request", msg)
}

func (f *fakeProducer[Callback]) RequestAsync(ctx context.Context, _ time.Duration, callback Callback, msg *primitive.Message) error {
	answer := []reflect.Value{reflect.ValueOf(ctx), reflect.ValueOf(reply), reflect.Zero(reflect.TypeFor[error]())}
	reflect.ValueOf(callback).Call(answer)
	return f.record(ctx, "request-async", msg)
}

func (f *fakeProducer[_]) SendMessageInTransaction(ctx context.Context, msg *primitive.Message) (*primitive.TransactionSendResult, error) {
	return &primitive.TransactionSendResult{State: primitive.CommitMessageState}, f.record(ctx, "transaction", msg)
}

// properties returns the properties of all messages that the fake received.
func (f *fakeProducer[_]) properties() (list []map[string]string) {
	for _, c := range f.calls {
		list = append(list, c.messages...)
	}
	return list
}

// messageColor returns the colour that a message was decided for in channel a.
func messageColor(t testing.TB, properties map[string]string) sdk.Color {
	t.Helper()
	_, _, ds, err := tracing.Parse(properties[tracing.Key], nil)
	if err != nil {
		t.Fatalf("%q: %v", properties[tracing.Key], err)
	}
	d, ok := sdk.Find(ds, "a")
	if !ok {
		t.Fatalf("%q does not decide channel a", properties[tracing.Key])
	}
	return d.Color
}

func sortedProperties(properties map[string]string) (list []string) {
	for k, v := range properties {
		list = append(list, k+"="+v)
	}
	slices.Sort(list)
	return list
}
