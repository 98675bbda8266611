package nacosconformance

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"

	nacosgrpc "github.com/nacos-group/nacos-sdk-go/v2/api/grpc"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_request"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/protobuf/types/known/anypb"

	"github.com/bluegreen-go/bluegreen/internal/test/login"
)

func (s *suite) editInConsole(t testing.TB, svc Service, e Edit) {
	t.Helper()
	if err := s.Admin.Edit(context.Background(), svc, e); err != nil {
		t.Fatalf("console edit: %v", err)
	}
}

func (s *suite) testConsoleEditOverridesClient(t *testing.T) {
	svc, owner := s.uniqueService("console"), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1, meta: map[string]string{"own": "1", "both": "owner"}}
	register(t, owner, svc, in)
	w.awaitInstances(t, "registered", in.record())
	s.editInConsole(t, svc, Edit{IP: in.ip, Port: in.port, Weight: 50, Enabled: true, Metadata: map[string]string{"both": "console", "console": "1"}})
	shown := in
	shown.weight = 50
	shown.meta = map[string]string{"own": "1", "both": "console", "console": "1"}
	w.awaitInstances(t, "edited", shown.record())
	in.weight, in.isDisabled = 3, true
	in.meta = map[string]string{"own": "2", "both": "owner again", "new": "1"}
	updateInstance(t, owner, svc, in)
	shown.meta = map[string]string{"own": "2", "both": "console", "console": "1", "new": "1"}
	w.awaitInstances(t, "the console edit overrides weight, enabled and its own metadata keys; other keys come from the client", shown.record())
	s.awaitAdminList(t, svc, shown.record())
}

// testClusterListing tests that clients see the instances of all clusters, while the console lists only
// DEFAULT unless the request names another cluster.
func (s *suite) testClusterListing(t *testing.T) {
	console, ok := s.Admin.(interface {
		Clusters(ctx context.Context, service Service) ([]string, error)
	})
	if !ok {
		t.Skip("the target's console does not list clusters")
	}
	svc := s.uniqueService("clusters")
	if got, err := console.Clusters(t.Context(), svc); err != nil || len(got) > 0 {
		t.Errorf("clusters of a service that does not exist: %q, %v, want none", got, err)
	}
	a := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	b := instance{ip: "10.0.0.2", port: 20000, weight: 1, cluster: "east"}
	register(t, s.namingClient(t, ""), svc, a)
	register(t, s.namingClient(t, ""), svc, b)
	s.awaitQueryResult(t, svc, a.record(), b.record())
	awaitNoProblem(t, "clusters of "+svc.Name, func() string {
		got, err := console.Clusters(context.Background(), svc)
		if err != nil || !slices.Equal(got, []string{"DEFAULT", "east"}) {
			return fmt.Sprintf("%q, %v", got, err)
		}
		return ""
	})
	s.awaitAdminList(t, svc, a.record())
}

func (s *suite) testConsoleEditOutlivesInstance(t *testing.T) {
	svc, owner := s.uniqueService("outlives"), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	register(t, owner, svc, in)
	w.awaitInstances(t, "registered", in.record())
	s.editInConsole(t, svc, Edit{IP: in.ip, Port: in.port, Weight: 42, Enabled: true})
	shown := in
	shown.weight = 42
	w.awaitInstances(t, "edited", shown.record())
	deregister(t, owner, svc, in)
	w.awaitInstances(t, "deregistered")
	register(t, owner, svc, in)
	w.awaitInstances(t, "the console edit is still in effect", shown.record())
}

// testConsoleEditExpiry tests how long console edits are kept. The edit of an individually registered
// instance expires some time after its deregistration. The edit of an instance that was registered
// in a batch remains until an instance with the same address was registered individually and is
// gone.
func (s *suite) testConsoleEditExpiry(t *testing.T) {
	svc, alone, together, other := s.uniqueService("edited-batch"), s.namingClient(t, ""), s.namingClient(t, ""), s.namingClient(t, "")
	a := instance{ip: "10.0.0.1", port: 1, weight: 1}
	b := instance{ip: "10.0.0.1", port: 2, weight: 1}
	c := instance{ip: "10.0.0.2", port: 1, weight: 1}
	registerBatch(t, together, svc, a, b)
	register(t, alone, svc, c)
	s.awaitAdminList(t, svc, a.record(), b.record(), c.record())
	for _, i := range []instance{a, c} {
		s.editInConsole(t, svc, Edit{IP: i.ip, Port: i.port, Weight: 42, Enabled: true})
	}
	edited := func(i instance) instance { i.weight = 42; return i }
	s.awaitAdminList(t, svc, edited(a).record(), b.record(), edited(c).record())
	deregister(t, together, svc, a)
	deregister(t, alone, svc, c)
	s.awaitEditsExpired(t, other, svc, []instance{a, c}, edited(a).record(), c.record())
	register(t, alone, svc, a)
	deregister(t, alone, svc, a)
	s.awaitEditsExpired(t, other, svc, []instance{a, c}, a.record(), c.record())
}

// awaitEditsExpired registers the instances as a batch until the console shows the wanted records. The
// repeated registration is necessary because the server updates a list only when a client
// registers.
func (s *suite) awaitEditsExpired(t *testing.T, owner naming_client.INamingClient, svc Service, all []instance, want ...record) {
	t.Helper()
	awaitNoProblem(t, "edits of "+svc.Name+" are forgotten", func() string {
		if s.PassTime != nil {
			s.PassTime(time.Minute + time.Second)
		}
		registerBatch(t, owner, svc, all...)
		got, err := s.Admin.Instances(context.Background(), svc)
		if err != nil {
			return err.Error()
		}
		problem := diffInstances(got, want)
		if problem != "" {
			time.Sleep(s.PushDelay) // between two checks
		}
		return problem
	})
}

// testConsoleDisablesInstance tests that an instance which was disabled in the console remains disabled when its
// owner registers it again.
func (s *suite) testConsoleDisablesInstance(t *testing.T) {
	svc, owner, other := s.uniqueService("ejects"), s.namingClient(t, ""), s.namingClient(t, "")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	a := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	b := instance{ip: "10.0.0.2", port: 20000, weight: 1}
	register(t, owner, svc, a)
	register(t, other, svc, b)
	w.awaitInstances(t, "both", a.record(), b.record())
	s.editInConsole(t, svc, Edit{IP: a.ip, Port: a.port, Weight: 1, Enabled: false})
	w.awaitInstances(t, "ejected", b.record())
	a.meta = map[string]string{"insists": "1"}
	updateInstance(t, owner, svc, a)
	ejected := a
	ejected.isDisabled = true
	s.awaitAdminList(t, svc, ejected.record(), b.record())
	s.awaitQueryResult(t, svc, b.record())
	s.editInConsole(t, svc, Edit{IP: a.ip, Port: a.port, Weight: 1, Enabled: true})
	w.awaitInstances(t, "back", a.record(), b.record())
}

// testSilentClientIsRemoved tests that a client which no longer sends anything is removed together with its
// registrations, although its connection is open.
func (s *suite) testSilentClientIsRemoved(t *testing.T) {
	if s.SkipEjection {
		t.Skip("slow tests are disabled for this target")
	}
	svc := s.uniqueService("silent")
	w := s.subscribe(t, s.namingClient(t, ""), svc)
	in := instance{ip: "10.0.0.1", port: 20000, weight: 1}
	s.registerWithoutHeartbeats(t, svc, in)
	w.awaitInstances(t, "registered", in.record())
	w.awaitInstances(t, "the instance of the client without heartbeats is removed")
}

func (s *suite) registerWithoutHeartbeats(t testing.TB, svc Service, i instance) {
	t.Helper()
	server := s.Servers[0]
	port := server.GrpcPort
	if port == 0 {
		port = server.Port + 1000
	}
	cc, err := grpc.NewClient(fmt.Sprintf("%s:%d", server.IpAddr, port), grpc.WithTransportCredentials(insecure.NewCredentials()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cc.Close() })
	ctx, cancel := context.WithCancel(context.Background())
	t.Cleanup(cancel)
	unary := nacosgrpc.NewRequestClient(cc)
	if _, err := unary.Request(ctx, newPayload(t, "ServerCheckRequest", rpc_request.NewServerCheckRequest())); err != nil {
		t.Fatal(err)
	}
	stream, err := nacosgrpc.NewBiRequestStreamClient(cc).RequestBiStream(ctx)
	if err != nil {
		t.Fatal(err)
	}
	setup := rpc_request.NewConnectionSetupRequest()
	setup.ClientVersion, setup.Labels = "Nacos-Go-Client:conformance", map[string]string{"source": "sdk", "module": "naming"}
	if err := stream.Send(newPayload(t, "ConnectionSetupRequest", setup)); err != nil {
		t.Fatal(err)
	}
	namespace := svc.Namespace
	if namespace == "" {
		namespace = "public"
	}
	req := rpc_request.NewInstanceRequest(namespace, svc.Name, svc.Group, "registerInstance", model.Instance{
		Ip: i.ip, Port: i.port, Weight: i.weight, Enable: true, Healthy: true, Ephemeral: true,
	})
	awaitNoProblem(t, "raw registration", func() string { // the server does not acknowledge the setup
		token, err := login.Token(ctx, s.HTTP)
		if err != nil {
			return err.Error()
		}
		payload := newPayload(t, "InstanceRequest", req)
		payload.Metadata.Headers = map[string]string{"accessToken": token}
		resp, err := unary.Request(ctx, payload)
		if err != nil {
			return err.Error()
		}
		if got := resp.GetMetadata().GetType(); got != "InstanceResponse" {
			return got
		}
		return ""
	})
}

func newPayload(t testing.TB, typ string, body any) *nacosgrpc.Payload {
	t.Helper()
	raw, err := json.Marshal(body)
	if err != nil {
		t.Fatal(err)
	}
	return &nacosgrpc.Payload{
		Metadata: &nacosgrpc.Metadata{Type: typ, ClientIp: "127.0.0.1"}, Body: &anypb.Any{Value: raw},
	}
}
