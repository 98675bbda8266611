package panel

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	realnacos "github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// newNacosPanel returns a panel on an empty group of the shared Nacos. The services report, and the
// registry has the service ledger, which has no SDK.
func newNacosPanel(t *testing.T, opts ...panel.Option) *testPanel {
	t.Helper()
	t.Parallel()
	return newPanelWithNacosConfig(t, nacos.Config{Address: realnacos.Shared(t).Addr(), Timeout: eventually.Limit}, opts...)
}

// newPanelWithNacosConfig is like newNacosPanel, with the address and the timeout of cfg.
func newPanelWithNacosConfig(t *testing.T, cfg nacos.Config, opts ...panel.Option) *testPanel {
	t.Helper()
	cfg.Namespace, cfg.Group, cfg.Username, cfg.Password = "panel", "PANEL_"+rand.Text(), login.User, login.Password
	cfg.Logger = slog.New(slog.DiscardHandler)
	backend, err := nacos.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	closers := []func(context.Context) error{backend.Close}
	t.Cleanup(func() {
		for _, end := range closers {
			if err := end(context.Background()); err != nil {
				t.Error(err)
			}
		}
	})
	records := &sources.Registry{Nacos: cfg, Group: cfg.Group + "_REGISTRY"}
	// A connection reads a document at most five times a second. Faster polls would
	// delay the release.
	e := newEmptyPanel(t, store.New(backend, store.WithPoll(500*time.Millisecond)), func() (sdk.Source, sdk.Reporter, error) {
		n, err := nacos.Open(cfg)
		if err != nil {
			return nil, nil, err
		}
		closers = append(closers, n.Close)
		return n, n.Reporter(), nil
	}, append(opts, panel.WithServices(records.Services), panel.WithPoll(panel.DefaultPoll))...)
	registerLedgerService(t, records)
	eventually.True(t, "all processes report", func() bool {
		reports, err := e.store.Agents(t.Context())
		return err == nil && len(reports) == len(e.clients)
	})
	return e
}

// registerLedgerService writes the records of a dubbo provider and of its consumer.
func registerLedgerService(t *testing.T, records *sources.Registry) {
	t.Helper()
	client, end, err := records.Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(end)
	for _, name := range []string{"consumers:shop.Ledger::", "providers:shop.Ledger::"} {
		eventually.NoError(t, "the registration", func() error {
			_, err := client.RegisterInstance(name, records.Group, model.Instance{
				Ip: "127.0.0.1", Port: 20000, Enable: true, Healthy: true, Ephemeral: true, Weight: 1, Metadata: map[string]string{"application": "ledger"},
			})
			return err
		})
	}
	eventually.NoError(t, "the registry lists ledger", func() error {
		got, err := records.Services(t.Context())
		if err == nil && !slices.Equal(got, []string{"ledger"}) {
			err = fmt.Errorf("got %q", got)
		}
		return err
	})
}
