package rmq5_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"

	"github.com/apache/rocketmq-clients/golang/v5/credentials"
	v2 "github.com/apache/rocketmq-clients/golang/v5/protocol/v2"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/stats"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protopath"
	"google.golang.org/protobuf/reflect/protorange"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/mq/rmq5"
)

// namespaceChecker is a gRPC stats handler. It fails the test if a request or one of its topics and
// groups lacks the namespace, and records the credentials by request type.
type namespaceChecker struct {
	t               *testing.T
	seenCredentials sync.Map // "type access-key token" → true
}

func (*namespaceChecker) TagRPC(ctx context.Context, _ *stats.RPCTagInfo) context.Context { return ctx }
func (*namespaceChecker) TagConn(ctx context.Context, _ *stats.ConnTagInfo) context.Context {
	return ctx
}
func (*namespaceChecker) HandleConn(context.Context, stats.ConnStats) {}

func (c *namespaceChecker) HandleRPC(ctx context.Context, s stats.RPCStats) {
	in, ok := s.(*stats.InPayload)
	if !ok {
		return
	}
	request := in.Payload.(proto.Message).ProtoReflect()
	header := func(name string) string { return strings.Join(metadata.ValueFromIncomingContext(ctx, name), ",") }
	namespaces := []string{header("x-mq-namespace")}
	err := protorange.Range(request, func(path protopath.Values) error {
		if m, ok := path.Index(-1).Value.Interface().(interface{ Interface() proto.Message }); ok {
			if resource, ok := m.Interface().(*v2.Resource); ok {
				namespaces = append(namespaces, resource.GetResourceNamespace())
			}
		}
		return nil
	})
	if err != nil || len(namespaces) < 2 || strings.Join(namespaces, "") != strings.Repeat("rmq-1", len(namespaces)) {
		c.t.Errorf("%s: got the namespaces %q, %v", request.Descriptor().Name(), namespaces, err)
	}
	_, key, _ := strings.Cut(header("authorization"), "Credential=")
	key, _, _ = strings.Cut(key, ",")
	c.seenCredentials.Store(fmt.Sprint(request.Descriptor().Name(), " ", key, " ", header("x-mq-session-token")), true)
}

func temporaryCredentials(token string) credentials.SessionCredentials {
	return credentials.SessionCredentials{AccessKey: "key-" + token, AccessSecret: "secret", SecurityToken: token}
}

func TestNamespaceAndRenewedCredentials(t *testing.T) {
	check := &namespaceChecker{t: t}
	p := startProxyWithServer(t, grpc.NewServer(grpc.StatsHandler(check)), "stock")
	d := newDriver(t, p, rmq5.Config{Namespace: "rmq-1", Credentials: temporaryCredentials("first")}, func(_ context.Context, msg *v2.Message) error {
		if msg.GetSystemProperties().GetDeliveryAttempt() == 1 {
			return errors.New("the first attempt fails")
		}
		return nil
	})
	m, err := d.Join(t.Context(), "stock", ownsAllMessages)
	must(t, err)
	d.SetCredentials(temporaryCredentials("second"))
	p.put("m0", nil)
	eventually.True(t, "the message is confirmed", func() bool { return p.countUnfinished("stock") == 0 })
	must(t, m.Leave(t.Context()))
	for _, want := range []string{
		"QueryRouteRequest key-first first", "TelemetryCommand key-first first", "ReceiveMessageRequest key-second second",
		"ChangeInvisibleDurationRequest key-second second", "AckMessageRequest key-second second", "NotifyClientTerminationRequest key-second second",
	} {
		if _, ok := check.seenCredentials.Load(want); !ok {
			t.Errorf("the proxy has not seen %s", want)
		}
	}
}

// The members of a group are read with the remoting protocol, for the same instance and account.
func TestNamespaceInRemoting(t *testing.T) {
	s := rocketmq.RunT(t, rocketmq.WithTopic("orders", 1))
	var seen sync.Map
	s.Control(rocketmq.Route, func(r rocketmq.Request) rocketmq.Verdict {
		seen.Store(fmt.Sprintln(r.Fields["nsd"], r.Fields["ns"], r.Fields["AccessKey"], r.Fields["SecurityToken"]), true)
		return rocketmq.Verdict{Refuse: true, Code: 1, Remark: "a name server is no proxy"}
	})
	d := newDriver(t, &fakeProxy{addr: s.NameServerAddr()}, rmq5.Config{Namespace: "rmq-1", Credentials: temporaryCredentials("first")}, (&callLog{}).handle)
	d.SetCredentials(temporaryCredentials("second"))
	_, _, err := d.Members(t.Context(), "stock")
	if _, ok := seen.Load("true rmq-1 key-second second\n"); !ok {
		t.Errorf("the server has not seen the namespace and the new token; error: %v", err)
	}
}
