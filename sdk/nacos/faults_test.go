package nacos

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestSelfTestFindsServerWithoutCAS(t *testing.T) {
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	srv.Control("ConfigPublishRequest", func(r devstack.Request) (bool, error) {
		var body struct{ DataID, Group, Content string }
		if err := json.Unmarshal(r.Body, &body); err != nil {
			return false, err
		}
		return true, srv.Publish(body.Group, body.DataID, body.Content) // ignores the comparison
	})
	for range 2 {
		if err := n.Publish(ctx, "doc", "new", ""); !errors.Is(err, ErrNoCAS) {
			t.Fatalf("Publish = %v, want %v", err, ErrNoCAS)
		}
	}
	if got, ok := srv.Config(sdk.Group, "doc"); ok {
		t.Errorf("%q was published", got)
	}
	srv.Control("ConfigPublishRequest", nil)
	if err := n.Publish(ctx, "doc", "new", ""); err != nil {
		t.Errorf("Publish after an upgrade of the server = %v", err)
	}
}

// simulateClusterCAS makes a server reject a wrong comparison like a Nacos 3.1.0 cluster that stores its
// data itself.
func simulateClusterCAS(srv *devstack.Server) {
	srv.Control("ConfigPublishRequest", func(r devstack.Request) (bool, error) {
		var body struct{ DataID, Group, Content, CasMd5 string }
		if err := json.Unmarshal(r.Body, &body); err != nil {
			return false, err
		}
		now, there := srv.Config(body.Group, body.DataID)
		if !there || body.CasMd5 == "" || body.CasMd5 == checksumOf(now) {
			return false, nil
		}
		return false, errConsensus
	})
}

func TestPublishToCluster(t *testing.T) {
	srv := devstack.RunT(t)
	simulateClusterCAS(srv)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	if err := n.Publish(ctx, "doc", "one", ""); err != nil {
		t.Fatal(err)
	}
	if err := n.Publish(ctx, "doc", "two", "one"); err != nil {
		t.Fatal(err)
	}
	for _, old := range []string{"", "one"} {
		if err := n.Publish(ctx, "doc", "three", old); !errors.Is(err, ErrConflict) {
			t.Errorf("Publish over another document than %q = %v, want %v", old, err, ErrConflict)
		}
	}
	if got, _ := srv.Config(sdk.Group, "doc"); got != "two" {
		t.Errorf("document = %q, want %q", got, "two")
	}
}

func TestRemoveDeletesOnlyTheExpectedDocument(t *testing.T) {
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	if err := n.Publish(ctx, "doc", "two", ""); err != nil {
		t.Fatal(err)
	}
	err := n.Remove(ctx, "doc", "one")
	if got, _ := srv.Config(sdk.Group, "doc"); !errors.Is(err, ErrConflict) || got != "two" {
		t.Errorf("Remove of another document = %v, leaves %q; want %v and %q", err, got, ErrConflict, "two")
	}
	err = n.Remove(ctx, "doc", "two")
	if got, _ := srv.Config(sdk.Group, "doc"); err != nil || got != "" {
		t.Errorf("Remove = %v, leaves %q; want no error and no document", err, got)
	}
}

func TestConcurrentSelfTests(t *testing.T) {
	srv := devstack.RunT(t)
	ctx := testContext(t)
	var wg sync.WaitGroup
	for range 3 {
		n := open(t, testConfig(t, srv))
		for range 2 {
			wg.Go(func() {
				if err := n.SelfTest(ctx); err != nil {
					t.Error(err)
				}
			})
		}
	}
	wg.Wait()
	if got, _ := srv.Config(sdk.Group, catalog.SelfTest); got != selfTestContent {
		t.Errorf("%s = %q, want it untouched", catalog.SelfTest, got)
	}
}

func TestSelfTestWithUnreachableServer(t *testing.T) {
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	srv.Refuse(true)
	if err := n.SelfTest(ctx); err == nil || errors.Is(err, ErrNoCAS) {
		t.Errorf("SelfTest without a server = %v, want another error than %v", err, ErrNoCAS)
	}
	srv.Refuse(false)
	eventually.True(t, "the test passes", func() bool { return n.SelfTest(ctx) == nil })
}

// TestFalseConflictIsNotReportedAsConflict: the server reports a conflict although the document is the one to be
// replaced. Publish does not report a conflict with another publisher.
func TestFalseConflictIsNotReportedAsConflict(t *testing.T) {
	tier.Processes(t)
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	if err := n.Publish(ctx, "doc", "one", ""); err != nil {
		t.Fatal(err)
	}
	srv.Control("ConfigPublishRequest", func(devstack.Request) (bool, error) {
		return false, errors.New("Cas publish fail, server md5 may have changed.") //nolint:revive // the server's words
	})
	if err := n.Publish(ctx, "doc", "two", "one"); !errors.Is(err, ErrUncertain) {
		t.Errorf("Publish = %v, want %v", err, ErrUncertain)
	}
	srv.Control("ConfigPublishRequest", nil)
	if err := n.Publish(ctx, "doc", "two", "one"); err != nil {
		t.Errorf("Publish of the same content again = %v", err)
	}
}

// TestPublishWithLostAnswer: the publish succeeds, but the answer reports a failure. The client
// library retries and gets a conflict with its own publish.
func TestPublishWithLostAnswer(t *testing.T) {
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	if err := n.Publish(ctx, "doc", "one", ""); err != nil {
		t.Fatal(err)
	}
	var tries atomic.Int32
	srv.Control("ConfigPublishRequest", func(devstack.Request) (bool, error) {
		if tries.Add(1) == 1 {
			return false, errors.Join(errors.New("lost"), srv.Publish(sdk.Group, "doc", "two"))
		}
		return false, nil
	})
	if err := n.Publish(ctx, "doc", "two", "one"); err != nil {
		t.Errorf("Publish = %v, want nil since it happened", err)
	}
	if tries.Load() < 2 {
		t.Errorf("%d tries, want the library's second one", tries.Load())
	}
}

// TestSwapWithLostAnswer does the same while reads still return the state before the replaced
// document: no document.
func TestSwapWithLostAnswer(t *testing.T) {
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	if err := n.Swap(ctx, "doc", "one", ""); err != nil {
		t.Fatal(err)
	}
	srv.Control("ConfigQueryRequest", func(devstack.Request) (bool, error) { return true, nil })
	if err := n.Swap(ctx, "doc", "mine", "another"); !errors.Is(err, ErrConflict) {
		t.Errorf("Swap of another document = %v, want %v", err, ErrConflict)
	}
	var tries atomic.Int32
	srv.Control("ConfigPublishRequest", func(devstack.Request) (bool, error) {
		if tries.Add(1) == 1 {
			return false, errors.Join(errors.New("lost"), srv.Publish(sdk.Group, "doc", "two"))
		}
		return false, nil
	})
	if err := n.Swap(ctx, "doc", "two", "one"); err != nil {
		t.Errorf("Swap = %v, want nil since it happened", err)
	}
}

// TestSwapSendsOneRequest counts the requests to the server.
func TestSwapSendsOneRequest(t *testing.T) {
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	if err := n.SelfTest(ctx); err != nil {
		t.Fatal(err)
	}
	var requests atomic.Int32
	srv.Control("", func(r devstack.Request) (bool, error) {
		if r.Type != "HealthCheckRequest" {
			requests.Add(1)
		}
		return false, nil
	})
	old := ""
	for _, text := range []string{"one", "two", "three"} {
		if err := n.Swap(ctx, "doc", text, old); err != nil {
			t.Fatal(err)
		}
		old = text
	}
	if got := requests.Load(); got != 3 {
		t.Errorf("%d requests for 3 documents, want 3", got)
	}
}

func TestPublishUncertain(t *testing.T) {
	srv := devstack.RunT(t)
	n := open(t, testConfig(t, srv))
	if err := n.SelfTest(testContext(t)); err != nil {
		t.Fatal(err)
	}
	srv.Stall("ConfigPublishRequest", time.Minute)
	ctx, cancel := context.WithTimeout(context.Background(), 200*time.Millisecond)
	defer cancel()
	if err := n.Publish(ctx, "doc", "new", ""); !errors.Is(err, ErrUncertain) || !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("Publish = %v, want %v because of the deadline", err, ErrUncertain)
	}
	srv.Stall("ConfigPublishRequest", 0)
	if err := n.Publish(testContext(t), "doc", "new", ""); err != nil {
		t.Errorf("Publish of the same content again = %v", err)
	}
}

func TestRateLimitedLoadIsRetried(t *testing.T) {
	tier.Processes(t)
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	if err := srv.Publish(sdk.Group, "limited", "x"); err != nil {
		t.Fatal(err)
	}
	for range maxReadBurst + 7 {
		if got, err := n.Load(ctx, "limited"); got != "x" || err != nil {
			t.Fatalf("Load = %q, %v", got, err)
		}
	}
	short, cancel := context.WithTimeout(ctx, time.Millisecond)
	defer cancel()
	for range 12 {
		if _, err := n.Load(short, "limited"); err != nil {
			return
		}
	}
	t.Error("no load failed though there was no time to wait")
}

func TestLoadDoesNotUseDiskCache(t *testing.T) {
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	if err := srv.Publish(sdk.Group, "ondisk", "x"); err != nil {
		t.Fatal(err)
	}
	if got, err := n.Load(ctx, "ondisk"); got != "x" || err != nil {
		t.Fatalf("Load = %q, %v", got, err)
	}
	srv.Refuse(true)
	if got, err := n.Load(ctx, "ondisk"); err == nil {
		t.Errorf("Load = %q without a server, want an error", got)
	}
}

func TestReportIsBoundedAndInOrder(t *testing.T) {
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	report := sdk.Report{Identity: sdk.Identity{Service: "order", Boot: "b1"}, Seq: 1}
	if err := n.Report(ctx, report); err != nil {
		t.Fatal(err)
	}
	var writes atomic.Int32
	release := make(chan struct{})
	reports := func(r devstack.Request, seq string) bool {
		return bytes.Contains(r.Body, []byte(fmt.Sprintf("%q:%q", sequenceKey, seq)))
	}
	srv.Control("BatchInstanceRequest", func(r devstack.Request) (bool, error) {
		// After the first connect, nacos-sdk-go repeats the newest report that it has received.
		if reports(r, "2") {
			writes.CompareAndSwap(0, 1)
			<-release
		}
		if reports(r, "3") {
			writes.Add(1)
		}
		return false, nil
	})
	for report.Seq = 2; report.Seq < 4; report.Seq++ {
		short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
		if err := n.Report(short, report); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("Report = %v, want %v", err, context.DeadlineExceeded)
		}
		cancel()
	}
	if n := writes.Load(); n != 1 {
		t.Errorf("%d writes under way, want 1: a later one could be overtaken", n)
	}
	close(release)
	if err := n.Report(ctx, report); err != nil {
		t.Fatal(err)
	}
	agents, err := n.Agents(ctx)
	if err != nil || len(agents) != 1 || agents[0].Seq != 4 {
		t.Errorf("Agents = %+v, %v, want report 4", agents, err)
	}
}

func TestReportRefused(t *testing.T) {
	srv := devstack.RunT(t)
	n, ctx := open(t, testConfig(t, srv)), testContext(t)
	srv.Control("BatchInstanceRequest", func(devstack.Request) (bool, error) { return false, errors.New("no") })
	if err := n.Report(ctx, sdk.Report{Identity: sdk.Identity{Service: "order", Boot: "b1"}}); err == nil {
		t.Error("Report = nil though the server refused")
	}
}

func TestAgentsNameUnreadableReports(t *testing.T) {
	srv := devstack.RunT(t)
	good, bad, ctx := open(t, testConfig(t, srv)), open(t, testConfig(t, srv)), testContext(t)
	if err := good.Report(ctx, sdk.Report{Identity: sdk.Identity{Service: "order", Boot: "good"}}); err != nil {
		t.Fatal(err)
	}
	client, err := bad.reporter.client.Get(ctx)
	if err != nil {
		t.Fatal(err)
	}
	broken := map[string]string{partNumberKey: "1", partCountKey: "1", sequenceKey: "1", bootIDKey: "bad", dataKey: "{"}
	if _, err := client.BatchRegisterInstance("agent.order", sdk.Group, bad.reporter.instances([]map[string]string{broken})); err != nil {
		t.Fatal(err)
	}
	agents, err := good.Agents(ctx)
	if len(agents) != 1 || agents[0].Identity.Boot != "good" {
		t.Errorf("agents %+v, want the good one", agents)
	}
	if err == nil || !contains(err, "order/bad") {
		t.Errorf("error %v, want one that names order/bad", err)
	}
}

// TestHungServer connects to a server that accepts connections but never answers.
func TestHungServer(t *testing.T) {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var mu sync.Mutex
	var conns []net.Conn
	accepted := make(chan struct{})
	go func() {
		defer close(accepted)
		for {
			c, err := l.Accept()
			if err != nil {
				return
			}
			mu.Lock()
			conns = append(conns, c)
			mu.Unlock()
		}
	}()
	port := uint64(l.Addr().(*net.TCPAddr).Port)
	if port <= grpcPortOffset {
		t.Skip("no room below the port")
	}
	dir := t.TempDir()
	n, err := Open(Config{Address: net.JoinHostPort("127.0.0.1", formatUint(port-grpcPortOffset)), CacheDir: dir, Timeout: 500 * time.Millisecond, Logger: discardLogger()})
	if err != nil {
		t.Fatal(err)
	}
	bounded := func(what string, f func(context.Context) error) {
		t.Helper()
		ctx, cancel := context.WithTimeout(context.Background(), 100*time.Millisecond)
		defer cancel()
		if err := f(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("%s = %v, want %v", what, err, context.DeadlineExceeded)
		}
	}
	if _, err := n.Watch("doc", func(string) {}); err != nil {
		t.Errorf("Watch = %v, want nil without waiting", err)
	}
	bounded("Load", func(ctx context.Context) error { _, err := n.Load(ctx, "hung"); return err })
	bounded("Agents", func(ctx context.Context) error { _, err := n.Agents(ctx); return err })
	bounded("Report", func(ctx context.Context) error { return n.Report(ctx, bigReport(1)) })
	bounded("Close", n.Close)
	if _, err := n.Watch("doc", func(string) {}); !errors.Is(err, ErrClosed) {
		t.Errorf("Watch after Close = %v, want %v", err, ErrClosed)
	}
	if left, err := os.ReadDir(dir); err != nil || len(left) != 0 {
		t.Errorf("left over: %v, %v", left, err)
	}
	l.Close()
	<-accepted
	mu.Lock()
	defer mu.Unlock()
	for _, c := range conns {
		c.Close()
	}
}
