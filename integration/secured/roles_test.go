package secured

import (
	"context"
	"errors"
	"log/slog"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/test/coordtest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/job"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// roleTestRulesGroup is the group of the rules in this test.
const roleTestRulesGroup = "WITH_ROLES"

// createNacosUser creates a user with the script from the documentation, and returns the
// configuration with which it connects.
func createNacosUser(t *testing.T, s *nacos.Server, kind, user string) sdknacos.Config {
	t.Helper()
	s.GrantRole(t, kind, user, "GROUP="+roleTestRulesGroup, "CONFIG_GROUPS=SHOP")
	return sdknacos.Config{Address: s.Addr(), Group: roleTestRulesGroup, Username: user, Password: nacos.UserPassword, Timeout: eventually.Limit, Logger: slog.New(slog.DiscardHandler)}
}

// testRolePermissions checks that each role of deploy/nacos/roles.sh has the permissions that it
// needs, and that a service cannot change the rules.
func testRolePermissions(t *testing.T, w *securedServer) {
	s := w.server
	operator, service, viewer := createNacosUser(t, s, "operator", "ann"), createNacosUser(t, s, "service", "order"), createNacosUser(t, s, "viewer", "grafana")
	desk, process, checks := openNacos(t, operator), openNacos(t, service), openNacos(t, viewer)
	publishRules(t, desk, newCheckoutChannel(1, "order"))
	client := startClientAndAwaitRules(t, service)
	eventually.True(t, "the operator sees the report of the process", func() bool {
		all, err := desk.Agents(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return len(all) == 1
	})
	ctx, cancel := context.WithTimeout(t.Context(), eventually.Limit)
	defer cancel()
	if err := client.Shutdown(ctx); err != nil {
		t.Errorf("a process stops: %v", err)
	}
	// The shutdown has written one of the numbered goodbye documents, chosen at random.
	for _, id := range []string{"bluegreen.goodbye.test", "bluegreen.units.risk.0"} {
		if err := process.Publish(ctx, id, "a note", ""); err != nil {
			t.Errorf("a process writes %s: %v", id, err)
		}
	}
	rules, err := checks.Load(ctx, sdk.ChannelDataID("checkout"))
	if err != nil || rules == "" {
		t.Fatalf("a viewer reads the rules: %q, %v", rules, err)
	}
	for name, n := range map[string]*sdknacos.Nacos{"service": process, "viewer": checks} {
		if err := n.Swap(ctx, sdk.ChannelDataID("checkout"), rules+"# changed\n", rules); err == nil {
			t.Errorf("a %s can change the rules", name)
		}
	}
	t.Run("registry", func(t *testing.T) { testRegistryPermissions(t, service, operator) })
	t.Run("configuration", func(t *testing.T) { testConfigPermissions(t, desk, process, checks) })
	t.Run("jobs", func(t *testing.T) { testJobPermissions(t, service, operator) })
	t.Run("release", func(t *testing.T) {
		testReleaseWithRolePermissions(t, createNacosUser(t, s, "service", "seat"), operator)
	})
}

// testJobPermissions checks that two processes can share members and claims, and receive notifications.
func testJobPermissions(t *testing.T, service, operator sdknacos.Config) {
	a, b := openCoordinator(t, service), openCoordinator(t, service)
	coordtest.CheckSharedMemberList(t, a, b, job.Member{ID: "a"}, job.Member{ID: "b"})
	ctx, cancel := context.WithTimeout(t.Context(), eventually.Limit)
	defer cancel()
	const claim = "job.billing.settle.0"
	if _, err := b.Load(ctx, claim); err != nil { // connects
		t.Fatal(err)
	}
	reported := make(chan string, 100)
	stop, err := b.Watch(claim, func(text string) { reported <- text })
	if err != nil {
		t.Fatal(err)
	}
	defer stop()
	if err := a.Publish(ctx, claim, "taken", ""); err != nil {
		t.Fatal(err)
	}
	if got := eventually.Received(t, "the other process is told of the claim", reported); got != "taken" {
		t.Errorf("told of %q", got)
	}
	if _, err := openCoordinator(t, operator).Jobs(ctx); err != nil {
		t.Errorf("the operator lists jobs: %v", err)
	}
}

// testRegistryPermissions checks that a service can register instances and that the operator can
// list them.
func testRegistryPermissions(t *testing.T, service, operator sdknacos.Config) {
	const record = "providers:x.order::"
	in := model.Instance{Ip: "10.0.0.1", Port: 20880, Weight: 1, Enable: true, Healthy: true, Ephemeral: true}
	if ok, err := openNaming(t, service).RegisterInstance(record, "DEFAULT_GROUP", in); !ok || err != nil {
		t.Fatalf("register: %t, %v", ok, err)
	}
	desk := openNaming(t, operator)
	eventually.True(t, "the operator sees the instance", func() bool {
		list, err := desk.Instances("DEFAULT_GROUP", record)
		if err != nil {
			t.Fatal(err)
		}
		return len(list) == 1
	})
	if _, err := desk.Services("DEFAULT_GROUP"); err != nil {
		t.Errorf("the operator lists services: %v", err)
	}
}

func openNaming(t *testing.T, cfg sdknacos.Config) *naming.Client {
	t.Helper()
	p, err := cfg.ClientParam(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	c, err := naming.Open(p.ServerConfigs, *p.ClientConfig)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	return c
}

func openCoordinator(t testing.TB, cfg sdknacos.Config) *jobnacos.Coordinator {
	t.Helper()
	c, err := jobnacos.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		defer cancel()
		if err := c.Close(ctx); err != nil {
			t.Error(err)
		}
	})
	return c
}

// testConfigPermissions checks that operators write copies, services read them, and viewers do neither.
func testConfigPermissions(t *testing.T, operator, service, viewer *sdknacos.Nacos) {
	group := func(n *sdknacos.Nacos) appconfig.Group {
		g, err := n.ConfigGroup("", "SHOP", "text")
		if err != nil {
			t.Fatal(err)
		}
		return g
	}
	const id, content = "order.yaml.bg-checkout-0123456789abcdef", "limit: 1"
	ctx := t.Context()
	if err := group(operator).Publish(ctx, id, content, ""); err != nil {
		t.Fatalf("the operator writes a copy: %v", err)
	}
	eventually.True(t, "a service reads the copy", func() bool {
		got, _ := group(service).Load(ctx, id)
		return got == content
	})
	if err := group(service).Publish(ctx, id, "limit: 2", content); !errors.Is(err, sdk.ErrPermanent) {
		t.Errorf("a service writes the copy: got %v, want a permanent error", err)
	}
	if _, err := group(viewer).Load(ctx, id); !errors.Is(err, sdk.ErrPermanent) {
		t.Errorf("a viewer reads the copy: got %v, want a permanent error", err)
	}
	if err := group(operator).Remove(ctx, id, content); err != nil {
		t.Errorf("the operator deletes the copy: %v", err)
	}
}
