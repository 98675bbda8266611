package rmq5

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	heartbeatInterval = 10 * time.Second // as in the client; a proxy removes a client after two minutes without a heartbeat
	reconnectDelay    = time.Second      // before the member registers again at a proxy that was unreachable
)

// proxySession keeps a member registered at a proxy. Only registered members are listed in their group
// and get answers.
type proxySession struct {
	member      *member
	proxy       v2.MessagingServiceClient
	retryPolicy atomic.Pointer[v2.RetryPolicy] // delays before a failed message is delivered again
	done        chan struct{}
}

// telemetryStream is a stream on which the proxy and the member exchange settings. It stays open while the
// member exists.
type telemetryStream struct {
	v2.MessagingService_TelemetryClient
	cancel context.CancelFunc
}

// openSession registers the member at a proxy. When it returns, the proxy lists the member.
func (m *member) openSession(ctx context.Context, proxy v2.MessagingServiceClient) (*proxySession, error) {
	p := &proxySession{member: m, proxy: proxy, done: make(chan struct{})}
	t, err := p.register(ctx)
	if err != nil {
		return nil, err
	}
	go p.sendHeartbeats(t)
	return p, nil
}

// register sends the subscriptions of the member to the proxy and waits for the answer.
func (p *proxySession) register(ctx context.Context) (*telemetryStream, error) {
	m := p.member
	open, end := context.WithCancel(m.withClientID(m.callCtx))
	limited, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	defer context.AfterFunc(limited, end)()
	stream, err := p.proxy.Telemetry(open)
	if err == nil {
		err = stream.Send(&v2.TelemetryCommand{Command: &v2.TelemetryCommand_Settings{Settings: m.settings()}})
	}
	if err == nil {
		err = p.readCommand(stream)
	}
	if err != nil {
		end()
		return nil, errors.Join(fmt.Errorf("cannot register the consumer at the proxy: %w", err), context.Cause(limited))
	}
	return &telemetryStream{stream, end}, nil
}

// readCommand reads the next command of the proxy. It ignores all commands except settings.
func (p *proxySession) readCommand(stream v2.MessagingService_TelemetryClient) error {
	said, err := stream.Recv()
	if err != nil {
		return err
	}
	if s := said.GetSettings(); s != nil {
		p.retryPolicy.Store(s.GetBackoffPolicy())
		if s.GetSubscription().GetFifo() {
			p.member.driver.isFIFO.Store(true)
		}
		return statusError(said.GetStatus())
	}
	return nil
}

// settings returns the settings that a client sends to a proxy.
func (m *member) settings() *v2.Settings {
	var entries []*v2.SubscriptionEntry
	for _, s := range m.driver.freezeSubscriptions() {
		entries = append(entries, &v2.SubscriptionEntry{Topic: m.driver.resource(s.topic), Expression: s.filter})
	}
	return &v2.Settings{
		ClientType: v2.ClientType_PUSH_CONSUMER.Enum(), AccessPoint: m.driver.endpoints, RequestTimeout: durationpb.New(2 * pollTimeoutMargin),
		PubSub: &v2.Settings_Subscription{Subscription: &v2.Subscription{
			Group: m.driver.resource(m.group), Subscriptions: entries, LongPollingTimeout: durationpb.New(longPollTimeout),
		}},
	}
}

// sendHeartbeats sends heartbeats until the membership ends, and registers the member again after the proxy
// was unreachable.
func (p *proxySession) sendHeartbeats(t *telemetryStream) {
	defer close(p.done)
	for calls := p.member.callCtx; ; {
		if t != nil {
			p.heartbeatUntilDisconnected(t)
		}
		pause.For(calls, reconnectDelay)
		if calls.Err() != nil {
			return
		}
		t, _ = p.register(calls) // the receiver logs the error when it cannot receive messages
	}
}

// heartbeatUntilDisconnected sends heartbeats. It returns when the proxy no longer knows the member, or when the
// membership ends.
func (p *proxySession) heartbeatUntilDisconnected(t *telemetryStream) {
	broken := make(chan struct{})
	go func() {
		defer close(broken)
		for p.readCommand(t) == nil {
		}
	}()
	defer func() {
		t.cancel()
		<-broken
	}()
	tick := time.NewTicker(heartbeatInterval)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-broken:
			return
		case <-p.member.callCtx.Done():
			return
		}
		ctx, cancel := context.WithTimeout(p.member.withClientID(p.member.callCtx), callTimeout)
		_, err := checkStatus(p.proxy.Heartbeat(ctx, &v2.HeartbeatRequest{Group: p.member.driver.resource(p.member.group), ClientType: v2.ClientType_PUSH_CONSUMER}))
		cancel()
		if err != nil {
			return
		}
	}
}

// unregister unregisters the member after the last heartbeat. The proxy then removes it from its list.
func (p *proxySession) unregister() error {
	<-p.done
	ctx, cancel := context.WithTimeout(p.member.withClientID(context.Background()), callTimeout)
	defer cancel()
	_, err := checkStatus(p.proxy.NotifyClientTermination(ctx, &v2.NotifyClientTerminationRequest{Group: p.member.driver.resource(p.member.group)}))
	return err
}
