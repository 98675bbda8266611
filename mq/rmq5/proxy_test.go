package rmq5_test

import (
	"context"
	"fmt"
	"net"
	"slices"
	"sync"
	"testing"
	"time"

	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/durationpb"
)

// proxy is an in-memory proxy with one broker. Each group gets every message, and the first member
// that asks for a message receives it.
type proxy struct {
	v2.UnimplementedMessagingServiceServer
	addr string

	mu            sync.Mutex
	groups        map[string]*group
	more          chan struct{} // closed when there may be new messages
	expects       []string      // filters of all requests
	refuse        v2.Code       // code with which SQL filters are refused; 0: they are accepted
	isFIFO        bool          // the groups have one queue, which waits while a message is delivered
	hasDeadBroker bool          // the route has another broker, whose requests fail
	mute          int           // number of confirmations that are not answered
	stalled       chan struct{} // receives an element for each check of a group; nil: they are answered
}

type group struct {
	waiting []*v2.Message
	taken   map[string]*v2.Message // by receipt handle
	by      map[string]string      // the member, by receipt handle
	members []string
	last    int
}

// startProxy starts a proxy that has the given groups.
func startProxy(t *testing.T, groups ...string) *proxy {
	t.Helper()
	return startProxyOn(t, grpc.NewServer(), groups...)
}

func startProxyOn(t *testing.T, server *grpc.Server, groups ...string) *proxy {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	do(t, err)
	p := &proxy{addr: l.Addr().String(), groups: map[string]*group{}, more: make(chan struct{})}
	for _, g := range groups {
		p.groups[g] = &group{taken: map[string]*v2.Message{}, by: map[string]string{}}
	}
	v2.RegisterMessagingServiceServer(server, p)
	served := make(chan error, 1)
	go func() { served <- server.Serve(l) }()
	t.Cleanup(func() {
		server.Stop()
		do(t, <-served)
	})
	return p
}

// pollTime is how long a request waits for a message.
const pollTime = 50 * time.Millisecond

var yes = &v2.Status{Code: v2.Code_OK}

func caller(ctx context.Context) string {
	md, _ := metadata.FromIncomingContext(ctx)
	return md.Get("x-mq-client-id")[0]
}

// put sends a message to all groups.
func (p *proxy) put(body string, properties map[string]string) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, g := range p.groups {
		g.waiting = append(g.waiting, &v2.Message{
			Topic: &v2.Resource{Name: "orders"}, Body: []byte(body), UserProperties: properties,
			SystemProperties: &v2.SystemProperties{MessageId: body, DeliveryAttempt: proto.Int32(1)},
		})
	}
	p.wake()
}

func (p *proxy) wake() {
	close(p.more)
	p.more = make(chan struct{})
}

// members returns the members of a group.
func (p *proxy) members(name string) []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.groups[name].members)
}

// open returns the number of messages of a group that are not completed.
func (p *proxy) open(name string) int {
	p.mu.Lock()
	defer p.mu.Unlock()
	return len(p.groups[name].waiting) + len(p.groups[name].taken)
}

func (p *proxy) QueryRoute(_ context.Context, r *v2.QueryRouteRequest) (*v2.QueryRouteResponse, error) {
	if r.GetTopic().GetName() != "orders" {
		return &v2.QueryRouteResponse{Status: &v2.Status{Code: v2.Code_TOPIC_NOT_FOUND}}, nil
	}
	answer := &v2.QueryRouteResponse{Status: yes}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hasDeadBroker {
		answer.MessageQueues = append(answer.MessageQueues, &v2.MessageQueue{
			Topic: r.GetTopic(), Permission: v2.Permission_READ_WRITE, Broker: &v2.Broker{Name: "dead", Endpoints: r.GetEndpoints()},
		})
	}
	for id := range int32(2) {
		answer.MessageQueues = append(answer.MessageQueues, &v2.MessageQueue{
			Topic: r.GetTopic(), Id: id, Permission: v2.Permission_READ_WRITE, Broker: &v2.Broker{Name: "a", Endpoints: r.GetEndpoints()},
		})
	}
	return answer, nil
}

func (p *proxy) Telemetry(s v2.MessagingService_TelemetryServer) error {
	for {
		said, err := s.Recv()
		if err != nil {
			return nil
		}
		settings := said.GetSettings()
		p.mu.Lock()
		g := p.groups[settings.GetSubscription().GetGroup().GetName()]
		if id := caller(s.Context()); g != nil && !slices.Contains(g.members, id) {
			g.members = append(g.members, id)
		}
		settings.GetSubscription().Fifo = new(p.isFIFO)
		p.mu.Unlock()
		settings.BackoffPolicy = &v2.RetryPolicy{MaxAttempts: 3, Strategy: &v2.RetryPolicy_CustomizedBackoff{CustomizedBackoff: &v2.CustomizedBackoff{
			Next: []*durationpb.Duration{durationpb.New(time.Second), durationpb.New(time.Minute)},
		}}}
		if err := s.Send(&v2.TelemetryCommand{Status: yes, Command: &v2.TelemetryCommand_Settings{Settings: settings}}); err != nil {
			return err
		}
	}
}

func (p *proxy) NotifyClientTermination(ctx context.Context, r *v2.NotifyClientTerminationRequest) (*v2.NotifyClientTerminationResponse, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	g, id := p.groups[r.GetGroup().GetName()], caller(ctx)
	if g == nil {
		return &v2.NotifyClientTerminationResponse{Status: yes}, nil
	}
	g.members = slices.DeleteFunc(g.members, func(m string) bool { return m == id })
	for handle, member := range g.by {
		if member == id {
			g.back(handle)
		}
	}
	p.wake()
	return &v2.NotifyClientTerminationResponse{Status: yes}, nil
}

// back makes a delivered message available again.
func (g *group) back(handle string) {
	msg := g.taken[handle]
	delete(g.taken, handle)
	delete(g.by, handle)
	msg.SystemProperties.DeliveryAttempt = new(msg.SystemProperties.GetDeliveryAttempt() + 1)
	g.waiting = slices.Insert(g.waiting, 0, msg)
}

func (p *proxy) ReceiveMessage(r *v2.ReceiveMessageRequest, s v2.MessagingService_ReceiveMessageServer) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	refuse := func(code v2.Code) error {
		return s.Send(&v2.ReceiveMessageResponse{Content: &v2.ReceiveMessageResponse_Status{Status: &v2.Status{Code: code}}})
	}
	if r.GetMessageQueue().GetBroker().GetName() == "dead" {
		return context.DeadlineExceeded
	}
	expression := r.GetFilterExpression().GetExpression()
	if p.groups[r.GetGroup().GetName()] == nil {
		return refuse(v2.Code_CONSUMER_GROUP_NOT_FOUND)
	}
	if expression == "(" && p.stalled != nil {
		p.mu.Unlock()
		defer p.mu.Lock()
		p.stalled <- struct{}{}
		<-s.Context().Done()
		return nil
	}
	if expression == "(" {
		return refuse(v2.Code_ILLEGAL_FILTER_EXPRESSION)
	}
	p.expects = append(p.expects, expression)
	if p.refuse != 0 && r.GetFilterExpression().GetType() == v2.FilterType_SQL {
		return refuse(p.refuse)
	}
	g, id := p.groups[r.GetGroup().GetName()], caller(s.Context())
	late := time.After(pollTime)
	for over := false; len(g.waiting) == 0 || p.isFIFO && len(g.taken) > 0; {
		if over {
			return refuse(v2.Code_MESSAGE_NOT_FOUND)
		}
		more := p.more
		p.mu.Unlock()
		select {
		case <-more:
		case <-late:
			over = true
		case <-s.Context().Done():
		}
		p.mu.Lock()
		if s.Context().Err() != nil || !slices.Contains(g.members, id) {
			return nil
		}
	}
	n := min(len(g.waiting), int(r.GetBatchSize()))
	msgs := slices.Clone(g.waiting[:n])
	g.waiting = slices.Clone(g.waiting[n:])
	for _, msg := range msgs {
		g.last++
		handle := fmt.Sprint(g.last)
		msg.SystemProperties.ReceiptHandle = &handle
		g.taken[handle], g.by[handle] = msg, id
		if err := s.Send(&v2.ReceiveMessageResponse{Content: &v2.ReceiveMessageResponse_Message{Message: msg}}); err != nil {
			return err
		}
	}
	return s.Send(&v2.ReceiveMessageResponse{Content: &v2.ReceiveMessageResponse_Status{Status: yes}})
}

func (p *proxy) AckMessage(ctx context.Context, r *v2.AckMessageRequest) (*v2.AckMessageResponse, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.mute > 0 {
		p.mute--
		return nil, context.DeadlineExceeded
	}
	g, answer := p.groups[r.GetGroup().GetName()], &v2.AckMessageResponse{Status: yes}
	for _, e := range r.GetEntries() {
		status := yes
		if g.taken[e.GetReceiptHandle()] == nil {
			status = &v2.Status{Code: v2.Code_INVALID_RECEIPT_HANDLE}
		}
		delete(g.taken, e.GetReceiptHandle())
		delete(g.by, e.GetReceiptHandle())
		answer.Entries = append(answer.Entries, &v2.AckMessageResultEntry{MessageId: e.GetMessageId(), ReceiptHandle: e.GetReceiptHandle(), Status: status})
	}
	p.wake()
	return answer, nil
}

// ChangeInvisibleDuration makes a message available again at once, regardless of the requested
// time.
func (p *proxy) ChangeInvisibleDuration(_ context.Context, r *v2.ChangeInvisibleDurationRequest) (*v2.ChangeInvisibleDurationResponse, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.groups[r.GetGroup().GetName()].back(r.GetReceiptHandle())
	p.wake()
	return &v2.ChangeInvisibleDurationResponse{Status: yes}, nil
}
