package rmq5

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/bluegreen-go/bluegreen/internal/pause"
)

const (
	beatPeriod  = 10 * time.Second // as in the client; a proxy removes a client after two minutes without a heartbeat
	returnPause = time.Second      // before the member registers again at a proxy that was unreachable
)

// presence keeps a member registered at a proxy. Only registered members are listed in their group
// and get answers.
type presence struct {
	member *member
	proxy  v2.MessagingServiceClient
	policy atomic.Pointer[v2.RetryPolicy] // delays before a failed message is delivered again
	ended  chan struct{}
}

// talk is a stream on which the proxy and the member exchange settings. It stays open while the
// member exists.
type talk struct {
	v2.MessagingService_TelemetryClient
	end context.CancelFunc
}

// appear registers the member at a proxy. When it returns, the proxy lists the member.
func (m *member) appear(ctx context.Context, proxy v2.MessagingServiceClient) (*presence, error) {
	p := &presence{member: m, proxy: proxy, ended: make(chan struct{})}
	t, err := p.introduce(ctx)
	if err != nil {
		return nil, err
	}
	go p.sendHeartbeats(t)
	return p, nil
}

// introduce sends the subscriptions of the member to the proxy and waits for the answer.
func (p *presence) introduce(ctx context.Context) (*talk, error) {
	m := p.member
	open, end := context.WithCancel(m.as(m.calls))
	limited, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	defer context.AfterFunc(limited, end)()
	stream, err := p.proxy.Telemetry(open)
	if err == nil {
		err = stream.Send(&v2.TelemetryCommand{Command: &v2.TelemetryCommand_Settings{Settings: m.settings()}})
	}
	if err == nil {
		err = p.hear(stream)
	}
	if err != nil {
		end()
		return nil, errors.Join(fmt.Errorf("the proxy does not take the member: %w", err), context.Cause(limited))
	}
	return &talk{stream, end}, nil
}

// hear reads the next command of the proxy. It ignores all commands except settings.
func (p *presence) hear(stream v2.MessagingService_TelemetryClient) error {
	said, err := stream.Recv()
	if err != nil {
		return err
	}
	if s := said.GetSettings(); s != nil {
		p.policy.Store(s.GetBackoffPolicy())
		if s.GetSubscription().GetFifo() {
			p.member.driver.isFIFO.Store(true)
		}
		return refusal(said.GetStatus())
	}
	return nil
}

// settings returns the settings that a client sends to a proxy.
func (m *member) settings() *v2.Settings {
	var entries []*v2.SubscriptionEntry
	for _, s := range m.driver.subscribed() {
		entries = append(entries, &v2.SubscriptionEntry{Topic: m.driver.resource(s.topic), Expression: s.filter})
	}
	return &v2.Settings{
		ClientType: v2.ClientType_PUSH_CONSUMER.Enum(), AccessPoint: m.driver.endpoints, RequestTimeout: durationpb.New(2 * pollMargin),
		PubSub: &v2.Settings_Subscription{Subscription: &v2.Subscription{
			Group: m.driver.resource(m.group), Subscriptions: entries, LongPollingTimeout: durationpb.New(pollTime),
		}},
	}
}

// sendHeartbeats sends heartbeats until the membership ends, and registers the member again after the proxy
// was unreachable.
func (p *presence) sendHeartbeats(t *talk) {
	defer close(p.ended)
	for calls := p.member.calls; ; {
		if t != nil {
			p.beat(t)
		}
		pause.For(calls, returnPause)
		if calls.Err() != nil {
			return
		}
		t, _ = p.introduce(calls) // line logs the error when it cannot receive messages
	}
}

// beat sends heartbeats. It returns when the proxy no longer knows the member, or when the
// membership ends.
func (p *presence) beat(t *talk) {
	broken := make(chan struct{})
	go func() {
		defer close(broken)
		for p.hear(t) == nil {
		}
	}()
	defer func() {
		t.end()
		<-broken
	}()
	tick := time.NewTicker(beatPeriod)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
		case <-broken:
			return
		case <-p.member.calls.Done():
			return
		}
		ctx, cancel := context.WithTimeout(p.member.as(p.member.calls), callTimeout)
		_, err := checked(p.proxy.Heartbeat(ctx, &v2.HeartbeatRequest{Group: p.member.driver.resource(p.member.group), ClientType: v2.ClientType_PUSH_CONSUMER}))
		cancel()
		if err != nil {
			return
		}
	}
}

// leave unregisters the member after the last heartbeat. The proxy then removes it from its list.
func (p *presence) leave() error {
	<-p.ended
	ctx, cancel := context.WithTimeout(p.member.as(context.Background()), callTimeout)
	defer cancel()
	_, err := checked(p.proxy.NotifyClientTermination(ctx, &v2.NotifyClientTerminationRequest{Group: p.member.driver.resource(p.member.group)}))
	return err
}
