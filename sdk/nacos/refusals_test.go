package nacos

import (
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestThrottledRequestsAreRepeated(t *testing.T) {
	tier.Processes(t)
	srv, ctx := devstack.RunT(t), testContext(t)
	n := open(t, testConfig(t, srv))
	srv.Throttle("", 2)
	for _, id := range []string{"first", "second"} {
		if err := n.Publish(ctx, id, "text", ""); err != nil {
			t.Fatal(err)
		}
	}
	for seq := range int64(5) {
		if err := n.Report(ctx, sdk.Report{Identity: sdk.Identity{Service: "order", Boot: "boot"}, Seq: seq}); err != nil {
			t.Fatal(err)
		}
	}
	if reports, err := n.Agents(ctx); err != nil || len(reports) != 1 || reports[0].Seq != 4 {
		t.Errorf("got %+v, %v, want the last report", reports, err)
	}
}

func TestLoginMayTakeLongerThanARequest(t *testing.T) {
	tier.Processes(t)
	srv := devstack.RunT(t)
	srv.RequireLogin("ann", "secret")
	cfg := testConfig(t, srv)
	cfg.Username, cfg.Password, cfg.Timeout = "ann", "secret", time.Second
	srv.Stall(devstack.Login, cfg.Timeout+cfg.Timeout/4) // nacos-sdk-go gives up each of its logins
	n := open(t, cfg)
	eventually.NoError(t, "a read succeeds", func() error {
		_, err := n.Load(t.Context(), "rules")
		if refusal.ClassOf(err) == refusal.Final {
			t.Fatalf("got the final refusal %v", err)
		}
		return err
	})
}

func TestWrongPasswordIsFinal(t *testing.T) {
	srv := devstack.RunT(t)
	srv.RequireLogin("ann", "secret")
	cfg := testConfig(t, srv)
	cfg.Username, cfg.Password = "ann", "mistyped"
	_, err := open(t, cfg).Load(testContext(t), "rules")
	if refusal.CauseOf(err) != refusal.LoginRejected || !strings.Contains(err.Error(), `login of user "ann"`) || strings.Contains(err.Error(), "mistyped") {
		t.Errorf("got %v, want the rejected login, without the password", err)
	}
}

func TestRevokedTokenIsReplaced(t *testing.T) {
	srv, ctx := devstack.RunT(t), testContext(t)
	cfg := testConfig(t, srv)
	cfg.Username, cfg.Password = "ann", "secret"
	n := open(t, cfg)
	for range 2 {
		srv.RequireLogin("ann", "secret")
		if _, err := n.Load(ctx, "rules"); err != nil {
			t.Fatal(err)
		}
	}
}
