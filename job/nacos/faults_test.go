package nacos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// testContext returns a context for all requests of a test.
func testContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), 2*eventually.Limit)
	t.Cleanup(cancel)
	return ctx
}

func TestServerWithoutCompareAndSet(t *testing.T) {
	srv := devstack.RunT(t)
	srv.Control("ConfigPublishRequest", func(devstack.Request) (bool, error) { return true, nil })
	// The self-test of compare-and-set needs an existing document.
	if err := srv.Publish(Group, catalog.SelfTest, "x"); err != nil {
		t.Fatal(err)
	}
	err := open(t, testConfig(t, srv)).Publish(testContext(t), "claim", "mine", "")
	if !errors.Is(err, nacos.ErrNoCAS) || !errors.Is(err, sdk.ErrPermanent) {
		t.Errorf("publish = %v, want %v", err, nacos.ErrNoCAS)
	}
}

// TestConcurrentClaimsAreLimited checks that a claim is one request, and that a process has at most maxConcurrentRequests
// concurrent requests.
func TestConcurrentClaimsAreLimited(t *testing.T) {
	srv := devstack.RunT(t)
	c, ctx := open(t, testConfig(t, srv)), testContext(t)
	if err := c.Publish(ctx, "first", "x", ""); err != nil {
		t.Fatal(err)
	}
	if _, err := c.Members(ctx, "a while"); err != nil { // connect now, so that the requests below need not wait for it
		t.Fatal(err)
	}
	var requests, now, most atomic.Int32
	held := make(chan struct{})
	release := sync.OnceFunc(func() { close(held) })
	defer release()
	srv.Control("", func(r devstack.Request) (bool, error) {
		if !strings.HasPrefix(r.Type, "Config") {
			return false, nil
		}
		requests.Add(1)
		n := now.Add(1)
		defer now.Add(-1)
		for m := most.Load(); n > m && !most.CompareAndSwap(m, n); m = most.Load() {
		}
		<-held
		return false, nil
	})
	const items = 50
	var all sync.WaitGroup
	for i := range items {
		all.Go(func() {
			if err := c.Publish(ctx, fmt.Sprint("item.", i), "x", ""); err != nil {
				t.Error(err)
			}
		})
	}
	eventually.True(t, "some are under way", func() bool { return now.Load() >= maxConcurrentRequests })
	if _, err := c.Members(ctx, "a while"); err != nil {
		t.Error(err)
	}
	release()
	all.Wait()
	if requests.Load() != items || most.Load() != maxConcurrentRequests {
		t.Errorf("%d requests, %d at once, want %d and %d", requests.Load(), most.Load(), items, maxConcurrentRequests)
	}
}

func TestServerUnreachable(t *testing.T) {
	srv := devstack.RunT(t)
	srv.Refuse(true)
	c := open(t, testConfig(t, srv))
	if _, connected := c.namingClient.GetIfReady(); connected {
		t.Error("there is a connection before anything was asked")
	}
	var reported atomic.Int32
	if _, err := c.WatchMembers("settle", func() { reported.Add(1) }); err != nil {
		t.Fatal(err)
	}
	short, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
	defer cancel()
	if _, err := c.Join(short, "settle", job.Member{ID: "a"}); !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), "join settle") {
		t.Errorf("join = %v, want %v and what failed", err, context.DeadlineExceeded)
	}
	srv.Refuse(false)
	ctx := testContext(t)
	eventually.True(t, "the watcher is told", func() bool { return reported.Load() > 0 })
	eventually.True(t, "it answers again", func() bool {
		members, err := c.Members(ctx, "settle")
		return err == nil && len(members) == 0
	})
	if _, err := c.Join(ctx, "settle", job.Member{ID: "b"}); err != nil {
		t.Fatal(err)
	}
	if got := srv.Instances(Group, "settle"); len(got) != 1 || got[0].Metadata[keyID] != "b" {
		t.Errorf("members %v, want b alone: nobody has waited for a", got)
	}
}

// TestLateJoinIsUndone checks that a join is undone if it succeeds after its caller has given up.
func TestLateJoinIsUndone(t *testing.T) {
	srv := devstack.RunT(t)
	c, ctx := open(t, testConfig(t, srv)), testContext(t)
	if _, err := c.Members(ctx, "settle"); err != nil { // connects
		t.Fatal(err)
	}
	var joins atomic.Int32
	held := make(chan struct{})
	release := sync.OnceFunc(func() { close(held) })
	defer release()
	srv.Control("BatchInstanceRequest", func(devstack.Request) (bool, error) {
		joins.Add(1)
		<-held
		return false, nil
	})
	short, cancel := context.WithCancel(ctx)
	failed := make(chan error)
	go func() {
		_, err := c.Join(short, "settle", job.Member{ID: "a"})
		failed <- err
	}()
	eventually.True(t, "the request is there", func() bool { return joins.Load() > 0 })
	cancel()
	if err := <-failed; !errors.Is(err, context.Canceled) {
		t.Errorf("join = %v, want %v", err, context.Canceled)
	}
	release()
	eventually.True(t, "it has come and gone", func() bool {
		seen := srv.Visible(Group, "settle")
		return len(seen) > 1 && len(seen[len(seen)-1].Instances) == 0
	})
}

// TestRejoinsAfterRefusal covers a server that refuses requests while it starts. After a
// reconnect, nacos-sdk-go registers only once, so the process would be missing from the list.
func TestRejoinsAfterRefusal(t *testing.T) {
	srv := devstack.RunT(t)
	c, ctx := open(t, testConfig(t, srv)), testContext(t)
	c.visibilityDelay = 0
	if _, err := c.Join(ctx, "settle", job.Member{ID: "a"}); err != nil {
		t.Fatal(err)
	}
	var refused atomic.Int32
	srv.Control("BatchInstanceRequest", func(devstack.Request) (bool, error) {
		refused.Add(1)
		return false, errors.New("the server is starting")
	})
	srv.DropConnections()
	eventually.True(t, "nacos-sdk-go has given up", func() bool { return refused.Load() >= 3 })
	srv.Control("BatchInstanceRequest", nil)
	eventually.True(t, "it is there again", func() bool {
		members, err := c.Members(ctx, "settle")
		return err == nil && len(members) == 1
	})
}

// TestDepartedMemberIsNotRegisteredAgain covers nacos-sdk-go registering a process again that leaves during a reconnect.
func TestDepartedMemberIsNotRegisteredAgain(t *testing.T) {
	srv := devstack.RunT(t)
	c, ctx := open(t, testConfig(t, srv)), testContext(t)
	c.visibilityDelay = 200 * time.Millisecond
	m := job.Member{ID: "a"}
	leave, err := c.Join(ctx, "settle", m)
	if err != nil {
		t.Fatal(err)
	}
	if err := leave(ctx); err != nil {
		t.Fatal(err)
	}
	client, err := c.namingClient.Get(ctx)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := client.BatchRegisterInstance("settle", Group, []model.Instance{c.newInstance(&m)}); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "it has left again", func() bool { return len(srv.Instances(Group, "settle")) == 0 })
}

func TestClose(t *testing.T) {
	srv := devstack.RunT(t)
	cfg, ctx := testConfig(t, srv), testContext(t)
	c, other := open(t, cfg), open(t, testConfig(t, srv))
	leave, err := c.Join(ctx, "settle", job.Member{ID: "a"})
	if err != nil {
		t.Fatal(err)
	}
	if err := c.Publish(ctx, "claim", "mine", ""); err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := c.Close(ctx); err != nil {
			t.Errorf("close = %v", err)
		}
	}
	eventually.True(t, "the others see it gone", func() bool {
		members, err := other.Members(ctx, "settle")
		return err == nil && len(members) == 0
	})
	if left, err := os.ReadDir(cfg.CacheDir); err != nil || len(left) != 0 {
		t.Errorf("left over: %v, %v", left, err)
	}
	if err := leave(ctx); err != nil {
		t.Errorf("leave after close = %v", err)
	}
	_, joined := c.Join(ctx, "settle", job.Member{ID: "a"})
	_, members := c.Members(ctx, "settle")
	_, watched := c.WatchMembers("settle", func() {})
	_, listed := c.Jobs(ctx)
	for what, err := range map[string]error{"Join": joined, "Members": members, "WatchMembers": watched, "Jobs": listed, "Publish": c.Publish(ctx, "new", "x", "")} {
		if !errors.Is(err, nacos.ErrClosed) {
			t.Errorf("%s after close = %v, want %v", what, err, nacos.ErrClosed)
		}
	}
}
