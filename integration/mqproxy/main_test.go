package mqproxy_test

import (
	"hash/fnv"
	"log/slog"
	"os"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	golang "github.com/apache/rocketmq-clients/golang/v5"
	"github.com/apache/rocketmq-clients/golang/v5/credentials"

	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rocketmqconformance"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/mq/rmq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMain(m *testing.M) {
	rocketmqconformance.SilenceClients()
	_ = os.Setenv(golang.CLIENT_LOG_ROOT, os.TempDir()) // otherwise the client writes its logs to /logs
	golang.ResetLogger()
	os.Exit(loopback.Shared(m, rocketmq.Prepare))
}

const (
	serviceName = "shop"
	channelName = "release" // its channel
	queueCount  = 4
)

// groupColors identifies the groups of a subscription; neutral is the base group.
var groupColors = []sdk.Color{sdk.Neutral, sdk.Blue, sdk.Green}

func TestConsumersOnRealProxy(t *testing.T) {
	if rocketmq.IsVersion4 {
		t.Skip("RocketMQ 4 has no proxy")
	}
	s := rocketmq.Shared(t)
	for name, test := range map[string]func(*testing.T, *rocketmq.Server){
		"memberships": testMembershipChurn, "release": testReleaseUnderLoad, "lane": testLaneFallsBackToBaseline, "retry topic": testRetryTopicCountsAsBacklog, "waiting retry": testPendingRetryCountsAsDelayed,
		"version": testBrokerVersionViaProxy, "fifo": testFIFOOrderSurvivesDrains,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel() // a member without messages needs seconds to leave
			test(t, s)
		})
	}
}

// createTopicAndGroups creates the topic and the three groups of a subscription.
func createTopicAndGroups(t *testing.T, s *rocketmq.Server, sub mq.Subscription) {
	t.Helper()
	a, err := rmq.NewAdmin([]string{s.NameServer().Addr()}, primitive.Credentials{})
	mustSucceed(t, err)
	defer a.Close()
	mustSucceed(t, a.EnsureTopic(t.Context(), sub.Topic, queueCount))
	mustSucceed(t, a.EnsureGroup(t.Context(), sub.Group))
	mustSucceed(t, a.Prepare(t.Context(), sub))
}

// startProducer starts a producer. It retries, because the client waits only three seconds for the
// first answer, and a proxy that has just started may need longer.
func startProducer(t *testing.T, s *rocketmq.Server, topic string) golang.Producer {
	t.Helper()
	endpoint, _ := s.Proxy()
	var p golang.Producer
	eventually.NoError(t, "the producer starts", func() (err error) {
		p, err = golang.NewProducer(&golang.Config{Endpoint: endpoint, Credentials: &credentials.SessionCredentials{}}, golang.WithTopics(topic))
		mustSucceed(t, err)
		return p.Start()
	})
	t.Cleanup(func() { _ = p.GracefulStop() })
	return p
}

func newClient(t *testing.T, id sdk.Identity, source sdk.Source) *sdk.Client {
	t.Helper()
	log := slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})).With("color", id.Color)
	return sdktest.NewClient(t, id, source, sdk.WithLogger(log))
}

func hashKey(key string) uint32 {
	h := fnv.New32a()
	_, _ = h.Write([]byte(key))
	return h.Sum32()
}

func mustSucceed(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
