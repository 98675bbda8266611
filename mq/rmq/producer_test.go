package rmq_test

import (
	"context"
	"errors"
	"maps"
	"math"
	"testing"
	"time"

	"github.com/apache/rocketmq-client-go/v2"
	"github.com/apache/rocketmq-client-go/v2/primitive"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// producers contains the two producers that a form of sending may need.
type producers struct {
	plain       rocketmq.Producer
	transaction rocketmq.TransactionProducer
}

var errUnexpectedResult = errors.New("another result than the client's")

// checkSendResult returns the client's error, or errUnexpectedResult if the client's result did not arrive.
func checkSendResult(came bool, err error) error {
	if err == nil && !came {
		return errUnexpectedResult
	}
	return err
}

// sendAsync returns the error that the callback received.
func sendAsync(ctx context.Context, p producers, msgs ...*primitive.Message) error {
	done := make(chan error, 1)
	err := p.plain.SendAsync(ctx, func(_ context.Context, got *primitive.SendResult, err error) {
		done <- checkSendResult(got != nil, err)
	}, msgs...)
	if err != nil {
		return err
	}
	return <-done
}

func message() *primitive.Message {
	msg := primitive.NewMessage("orders", []byte("body"))
	msg.WithProperty("order", "4711")
	return msg
}

// sendForms contains all forms of sending, with the number of messages and the call that the client
// receives.
var sendForms = []struct {
	name, call string
	messages   int
	send       func(ctx context.Context, p producers) error
}{
	{"sync", "sync", 1, func(ctx context.Context, p producers) error {
		got, err := p.plain.SendSync(ctx, message())
		return checkSendResult(got.MsgID != "", err)
	}},
	{"batch", "sync", 3, func(ctx context.Context, p producers) error {
		_, err := p.plain.SendSync(ctx, message(), message(), message())
		return err
	}},
	{"delayed", "sync", 1, func(ctx context.Context, p producers) error {
		_, err := p.plain.SendSync(ctx, message().WithDelayTimeLevel(3))
		return err
	}},
	{"async", "async", 1, func(ctx context.Context, p producers) error {
		return sendAsync(ctx, p, message())
	}},
	{"async batch", "async", 2, func(ctx context.Context, p producers) error {
		return sendAsync(ctx, p, message(), message())
	}},
	{"one-way", "one-way", 1, func(ctx context.Context, p producers) error { return p.plain.SendOneWay(ctx, message()) }},
	{"one-way batch", "one-way", 2, func(ctx context.Context, p producers) error { return p.plain.SendOneWay(ctx, message(), message()) }},
	{"request", "request", 1, func(ctx context.Context, p producers) error {
		got, err := p.plain.Request(ctx, time.Second, message())
		return checkSendResult(got == reply, err)
	}},
	{"request async", "request-async", 1, func(ctx context.Context, p producers) error {
		done := make(chan error, 1)
		err := p.plain.RequestAsync(ctx, time.Second, func(_ context.Context, got *primitive.Message, err error) {
			done <- checkSendResult(got == reply, err)
		}, message())
		if err != nil {
			return err
		}
		select {
		case err := <-done:
			return err
		default:
			return errUnexpectedResult // a real client reports a missing reply after up to 10 minutes
		}
	}},
	{"transaction", "transaction", 1, func(ctx context.Context, p producers) error {
		got, err := p.transaction.SendMessageInTransaction(ctx, message())
		return checkSendResult(got != nil && got.State == primitive.CommitMessageState, err)
	}},
}

// Every form of sending continues the request in the context, or begins one if there is none.
func TestEverySendFormCarriesTheRequest(t *testing.T) {
	tracer := newTracer(t, "web", channel("a", 0, "stock"))
	for _, form := range sendForms {
		t.Run(form.name, func(t *testing.T) {
			f := newFakeProducer(rocketmq.Producer.RequestAsync)
			messages := rmq.New(tracer, withHistory(history(t, historyWithOneEpoch)), rmq.WithPropagator(standardPropagator))
			p := producers{messages.Producer(f), messages.TransactionProducer(f)}

			ctx, trail := tracer.Receive(tracedContext(t.Context(), 7), "#7~a:b:16", true)
			if err := form.send(ctx, p); err != nil {
				t.Fatal(err)
			}
			if err := form.send(t.Context(), p); err != nil {
				t.Fatal(err)
			}
			if len(f.calls) != 2 || f.calls[0].sendForm != form.call || len(f.calls[0].messages) != form.messages {
				t.Fatalf("the client got %+v", f.calls)
			}
			for _, got := range f.calls[0].messages {
				checkSent(t, got, trail.Text(), "1.aaaaaaaa", "00-01020307000000000000000000000000-0700000000000000-01")
			}
			for _, got := range f.calls[1].messages {
				if messageColor(t, got) != sdk.Green || got[mq.KeyEpoch] != "1.aaaaaaaa" || got["traceparent"] != "" {
					t.Errorf("outside of a request: %v", got)
				}
			}
			if got := messages.Stats(); got != (rmq.Stats{Roots: int64(form.messages)}) {
				t.Errorf("stats %+v, want %d roots", got, form.messages)
			}
			if tracing.FromContext(f.calls[0].ctx) != trail {
				t.Error("the client's context has another trail")
			}
			f.err = errSend
			if err := form.send(t.Context(), p); !errors.Is(err, errSend) {
				t.Errorf("error %v, want %v", err, errSend)
			}
		})
	}
}

func checkSent(t *testing.T, got map[string]string, text, epoch, parent string) {
	t.Helper()
	if got[tracing.Key] != text || got[mq.KeyEpoch] != epoch || got["traceparent"] != parent {
		t.Errorf("sent %q, epoch %q, trace %q; want %q, %q, %q", got[tracing.Key], got[mq.KeyEpoch], got["traceparent"], text, epoch, parent)
	}
	if got["order"] != "4711" {
		t.Errorf("the message's own properties are gone: %v", got)
	}
}

func TestStartAndShutdownReachTheClient(t *testing.T) {
	f := newFakeProducer(rocketmq.Producer.RequestAsync)
	messages := rmq.New(newTracer(t, "web"))
	p, tx := messages.Producer(f), messages.TransactionProducer(f)
	for _, call := range []func() error{p.Start, p.Shutdown, tx.Start, tx.Shutdown} {
		if err := call(); err != nil {
			t.Fatal(err)
		}
	}
	if len(f.calls) != 4 {
		t.Errorf("%d calls, want 4", len(f.calls))
	}
}

// A nil message is passed on, so that the client refuses it.
func TestNilMessage(t *testing.T) {
	if got := rmq.New(newTracer(t, "web")).Stamp(t.Context(), nil); got != t.Context() {
		t.Errorf("another context")
	}
}

// Messages outside of a request are split by the share. Each message is decided separately, also in
// a batch.
func TestNewRequestsFollowTheShare(t *testing.T) {
	const batches, size, percent = 500, 20, 10
	messages := rmq.New(newTracer(t, "web", channel("a", percent, "stock")))
	f := newFakeProducer(rocketmq.Producer.RequestAsync)
	p := messages.Producer(f)
	for range batches {
		var batch []*primitive.Message
		for range size {
			batch = append(batch, message())
		}
		if err := p.SendOneWay(t.Context(), batch...); err != nil {
			t.Fatal(err)
		}
	}
	blue := 0
	for _, got := range f.properties() {
		if messageColor(t, got) == sdk.Blue {
			blue++
		}
	}
	const n, share = batches * size, percent / 100.0
	if off := math.Abs(float64(blue) - n*share); off > 6*math.Sqrt(n*share*(1-share)) {
		t.Errorf("%d of %d are blue, want about %g", blue, n, n*share)
	}
}

// Messages of one trace belong to one request, whether they are sent together or not.
func TestMessagesOfOneTraceGetOneColour(t *testing.T) {
	messages := rmq.New(newTracer(t, "web", channel("a", 50, "stock")), rmq.WithPropagator(nil))
	f := newFakeProducer(rocketmq.Producer.RequestAsync)
	p := messages.Producer(f)
	for i := range byte(20) {
		f.calls = nil
		ctx := tracedContext(t.Context(), i+1)
		if err := p.SendOneWay(ctx, message(), message()); err != nil {
			t.Fatal(err)
		}
		if err := p.SendOneWay(ctx, message()); err != nil {
			t.Fatal(err)
		}
		all := f.properties()
		for _, got := range all {
			if !maps.Equal(got, all[0]) {
				t.Fatalf("trace %d: %v and %v", i, got, all[0])
			}
		}
	}
}

// A producer of a service in the channel sends messages in its own colour.
func TestProducerInChannelUsesItsOwnColour(t *testing.T) {
	messages := rmq.New(newTracerWithIdentity(t, sdk.Identity{Service: "stock", Color: sdk.Blue}, channel("a", 50, "stock")))
	for range 20 {
		msg := message()
		messages.Stamp(t.Context(), msg)
		if got := messageColor(t, msg.GetProperties()); got != sdk.Blue {
			t.Fatalf("decided %v", got)
		}
	}
}

func TestNewRequestIsDecidedByAttributes(t *testing.T) {
	ch := channel("a", 1, "stock")
	ch.Requires = []string{"entry-rules"}
	ch.Entry = []sdk.EntryRule{{Name: "beta", Color: sdk.Blue, When: []condition.Condition{{Attribute: "order", In: []string{"4711"}}}}}
	attributes := rmq.WithAttributes(func(msg *primitive.Message) sdk.Attributes {
		return func(name string) (string, bool) {
			v := msg.GetProperty(name)
			return v, v != ""
		}
	})
	messages := rmq.New(newTracer(t, "web", ch), attributes)
	for range 20 {
		msg := message()
		messages.Stamp(t.Context(), msg)
		if got := messageColor(t, msg.GetProperties()); got != sdk.Blue {
			t.Fatalf("decided %v, want the entry rule's blue", got)
		}
	}
}

// If a channel has become active since the request began, the next message that is sent decides it
// for the rest of the request.
func TestMissingDecisionIsAddedOnSend(t *testing.T) {
	t.Parallel()
	messages := rmq.New(newTracer(t, "web", channel("a", 50, "stock"), channel("b", 50, "mail")))
	ctx, _ := newTracer(t, "web", channel("b", 50, "mail")).Start(t.Context(), nil)
	trail := tracing.FromContext(ctx)
	if _, ok := sdk.Find(trail.Decisions(), "a"); ok {
		t.Fatal("the test's request is decided already")
	}
	first, second := message(), message()
	messages.Stamp(ctx, first)
	messages.Stamp(ctx, second)
	d, ok := sdk.Find(trail.Decisions(), "a")
	if !ok || d.Reason != sdk.Late {
		t.Errorf("decided %+v, want late", d)
	}
	if got := messageColor(t, first.GetProperties()); got != d.Color || first.GetProperty(tracing.Key) != second.GetProperty(tracing.Key) {
		t.Errorf("sent as %q and %q, the request is %v", first.GetProperty(tracing.Key), second.GetProperty(tracing.Key), d.Color)
	}
}
