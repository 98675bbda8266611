package nacoswire

import (
	"context"
	"encoding/json"
	"log/slog"
	"maps"
	"sync"
	"testing"

	nacosgrpc "github.com/nacos-group/nacos-sdk-go/v2/api/grpc"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

func startTestServer(t testing.TB, opts Options) *Server {
	t.Helper()
	if opts.Logger == nil {
		opts.Logger = slog.New(slog.DiscardHandler)
	}
	s, err := Start(opts)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = s.Close() })
	return s
}

// rawClient uses the protocol without the client library.
type rawClient struct {
	conn        *grpc.ClientConn
	t           testing.TB
	unary       nacosgrpc.RequestClient
	stream      grpc.BidiStreamingClient[nacosgrpc.Payload, nacosgrpc.Payload]
	streamEnded chan struct{} // closed when the stream has ended

	mu     sync.Mutex
	pushes []*nacosgrpc.Payload
}

// dial connects to a server and sends the setup request, with the given fields added to the usual
// ones. With a nil setup it sends none. If read is true, the client receives and collects pushes.
func dial(t testing.TB, addr string, setup map[string]any, read bool) *rawClient {
	t.Helper()
	cc, err := grpc.NewClient(addr, grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	c := &rawClient{t: t, conn: cc, unary: nacosgrpc.NewRequestClient(cc), streamEnded: make(chan struct{})}
	if c.stream, err = nacosgrpc.NewBiRequestStreamClient(cc).RequestBiStream(ctx); err != nil {
		cancel()
		t.Fatal(err)
	}
	if read {
		go c.receive()
	} else {
		close(c.streamEnded)
	}
	t.Cleanup(func() {
		cancel()
		_ = cc.Close()
		<-c.streamEnded
	})
	if setup != nil {
		body := map[string]any{"clientVersion": "test", "labels": map[string]string{"module": "naming"}}
		maps.Copy(body, setup)
		c.send("ConnectionSetupRequest", body)
		eventually.True(t, "setup", func() bool { return c.request("HealthCheckRequest", nil)["success"] == true })
	}
	return c
}

func (c *rawClient) receive() {
	defer close(c.streamEnded)
	for {
		p, err := c.stream.Recv()
		if err != nil {
			return
		}
		c.mu.Lock()
		c.pushes = append(c.pushes, p)
		c.mu.Unlock()
	}
}

func (c *rawClient) send(typ string, body any) {
	c.t.Helper()
	p, err := encodePayload(typ, body)
	if err != nil {
		c.t.Fatal(err)
	}
	if err := c.stream.Send(p); err != nil {
		c.t.Fatal(err)
	}
}

// request returns the fields of the answer. The field "type" contains the type of the answer.
func (c *rawClient) request(typ string, body map[string]any) map[string]any {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
	defer cancel()
	answer, err := c.tryRequest(ctx, typ, body)
	if err != nil {
		c.t.Fatalf("%s: %v", typ, err)
	}
	return answer
}

func (c *rawClient) tryRequest(ctx context.Context, typ string, body map[string]any) (map[string]any, error) {
	if body == nil {
		body = map[string]any{}
	}
	p, err := encodePayload(typ, body)
	if err != nil {
		return nil, err
	}
	resp, err := c.unary.Request(ctx, p)
	if err != nil {
		return nil, err
	}
	out := map[string]any{}
	if err := json.Unmarshal(resp.GetBody().GetValue(), &out); err != nil {
		return nil, err
	}
	out["type"] = resp.GetMetadata().GetType()
	return out, nil
}

func (c *rawClient) register(service string, in model.Instance) map[string]any {
	return c.request("InstanceRequest", map[string]any{
		"namespace": "public", "groupName": "G", "serviceName": service, "type": actionRegister, "instance": in,
	})
}

func (c *rawClient) registerAll(service string, all []model.Instance) map[string]any {
	return c.request("BatchInstanceRequest", map[string]any{
		"namespace": "public", "groupName": "G", "serviceName": service, "type": actionBatch, "instances": all,
	})
}

func (c *rawClient) watch(service string) map[string]any {
	return c.request("SubscribeServiceRequest", map[string]any{
		"namespace": "public", "groupName": "G", "serviceName": service, "subscribe": true,
	})
}

// pushesOfType returns the pushes of a type.
func (c *rawClient) pushesOfType(typ string) []*nacosgrpc.Payload {
	c.mu.Lock()
	defer c.mu.Unlock()
	var found []*nacosgrpc.Payload
	for _, p := range c.pushes {
		if p.GetMetadata().GetType() == typ {
			found = append(found, p)
		}
	}
	return found
}

// pushedLists returns the hosts of each naming push and their reference times.
func (c *rawClient) pushedLists() (lists [][]model.Instance, refs []uint64) {
	c.t.Helper()
	for _, p := range c.pushesOfType("NotifySubscriberRequest") {
		var push struct {
			ServiceInfo model.Service `json:"serviceInfo"`
		}
		if err := json.Unmarshal(p.GetBody().GetValue(), &push); err != nil {
			c.t.Fatal(err)
		}
		lists, refs = append(lists, push.ServiceInfo.Hosts), append(refs, push.ServiceInfo.LastRefTime)
	}
	return lists, refs
}

// lastPushedHosts returns the hosts of the newest naming push. ok is false if there was none.
func (c *rawClient) lastPushedHosts() (hosts []model.Instance, ok bool) {
	c.t.Helper()
	all := c.pushesOfType("NotifySubscriberRequest")
	if len(all) == 0 {
		return nil, false
	}
	var push struct {
		ServiceInfo model.Service `json:"serviceInfo"`
	}
	if err := json.Unmarshal(all[len(all)-1].GetBody().GetValue(), &push); err != nil {
		c.t.Fatal(err)
	}
	return push.ServiceInfo.Hosts, true
}

func newInstance(port uint64, enabled bool, weight float64) model.Instance {
	return model.Instance{Ip: "10.0.0.1", Port: port, Enable: enabled, Weight: weight, Healthy: true, Ephemeral: true}
}

func newDiscardLogger() *slog.Logger { return slog.New(slog.DiscardHandler) }
