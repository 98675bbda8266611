package secured

import (
	"bytes"
	"context"
	"log/slog"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/nacosclient"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

type logBuffer struct {
	mu  sync.Mutex
	buf bytes.Buffer
}

func (l *logBuffer) Write(p []byte) (int, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.Write(p)
}

func (l *logBuffer) String() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.buf.String()
}

func (l *logBuffer) logger() *slog.Logger {
	return slog.New(slog.NewTextHandler(l, &slog.HandlerOptions{Level: slog.LevelDebug}))
}

func openNacos(t *testing.T, cfg sdknacos.Config) *sdknacos.Nacos {
	t.Helper()
	cfg.CacheDir = tempdir.New(t)
	n, err := sdknacos.Open(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), eventually.Limit)
		defer cancel()
		if err := n.Close(ctx); err != nil {
			t.Error(err)
		}
	})
	return n
}

func newCheckoutChannel(revision int64, services ...string) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: revision, State: sdk.Active, Services: services,
		Share: sdk.PerColor[int]{Blue: 1, Green: 1}, Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
	}
}

// publishRules publishes the rules.
func publishRules(t *testing.T, n *sdknacos.Nacos, ch *sdk.Channel) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), eventually.Limit)
	defer cancel()
	jitter := sdk.Duration(0)
	ix := &sdk.Index{
		APIVersion: sdk.APIVersion, Revision: ch.Revision, Channels: map[string]int64{ch.Name: ch.Revision},
		Owners: map[string]string{}, Settings: sdk.Settings{JitterMax: &jitter},
	}
	if err := n.SelfTest(ctx); err != nil {
		t.Fatalf("self test: %v", err)
	}
	replaceDocument(ctx, t, n, sdk.ChannelDataID(ch.Name), ch)
	replaceDocument(ctx, t, n, catalog.Index, ix)
}

// replaceDocument replaces a document.
func replaceDocument(ctx context.Context, t *testing.T, n *sdknacos.Nacos, dataID string, v interface{ Document() (string, error) }) {
	t.Helper()
	doc, err := v.Document()
	if err != nil {
		t.Fatal(err)
	}
	old, err := n.Load(ctx, dataID)
	if err != nil {
		t.Fatal(err)
	}
	if err := n.Publish(ctx, dataID, doc, old); err != nil {
		t.Fatalf("publish: %v", err)
	}
}

func startSDKClient(t *testing.T, cfg sdknacos.Config, opts ...sdk.Option) *sdk.Client {
	t.Helper()
	cfg.CacheDir = tempdir.New(t)
	all := append([]sdk.Option{sdk.WithLastGoodFile(""), sdk.WithLogger(cfg.Logger), sdk.WithPollInterval(time.Second)}, opts...)
	client, err := nacosclient.Start("gateway", cfg, all...)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), 10*time.Second)
		defer cancel()
		if err := client.Shutdown(ctx); err != nil {
			t.Log(err)
		}
	})
	return client
}
