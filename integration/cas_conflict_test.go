package integration_test

import (
	"bytes"
	"context"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// TestPublishSurvivesFalseCASConflictsInCluster covers a cluster, in which Nacos stores documents
// of the public namespace twice. A background task restores older versions of one copy while
// clients publish. The server then refuses correct publishes. The SDK must still complete them,
// because jobs renew their claims in this way.
func TestPublishSurvivesFalseCASConflictsInCluster(t *testing.T) {
	if !soak.On() {
		t.Skipf("chance decides when the server refuses; %s=1 waits for it", soak.Env)
	}
	t.Parallel()
	s := nacos.RunClusterT(t, 1, nacos.Options{Properties: map[string]string{"dumpChangeWorkerInterval": "50"}})[0] // instead of 30 s
	// A member with this setting does not start before the election of a leader, so set it later.
	if err := s.Configure("nacos.config.namespace.compatible.mode", "true"); err != nil {
		t.Fatal(err)
	}
	n, err := sdknacos.Open(sdknacos.Config{Address: s.Addr(), Group: "TWINS", Username: login.User, Password: login.Password, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = n.Close(context.WithoutCancel(t.Context())) }()
	ctx, cancel := context.WithTimeout(t.Context(), 2*eventually.Limit)
	defer cancel()
	if err := n.SelfTest(ctx); err != nil {
		t.Fatal(err)
	}
	before, enough := countCASFailures(t, s), 5
	const documents = 8
	var published atomic.Int64
	longest := make([]time.Duration, documents) // of one publish; a claim of a job ends after 20 s
	running, stop := context.WithCancel(ctx)
	defer stop()
	var writers sync.WaitGroup
	for d := range documents {
		writers.Go(func() {
			for i, old := 0, ""; running.Err() == nil; i++ {
				next := fmt.Sprintf("document %d, version %d", d, i)
				began := time.Now()
				if err := n.Swap(ctx, fmt.Sprintf("doc.%d", d), next, old); err != nil {
					t.Errorf("%s: %v", next, err)
					return
				}
				published.Add(1)
				longest[d] = max(longest[d], time.Since(began))
				old = next
			}
		})
	}
	eventually.True(t, "the server refuses publishes, all of which are right", func() bool {
		time.Sleep(time.Second) // real clock: reading the server's logs more often would slow the writers
		return countCASFailures(t, s)-before >= enough || t.Failed()
	})
	stop()
	writers.Wait()
	t.Logf("%d versions published, after %d refusals; the longest publish took %v", published.Load(), countCASFailures(t, s)-before, slices.Max(longest))
}

// countCASFailures returns the number of failed comparisons in the server's logs.
func countCASFailures(t *testing.T, s *nacos.Server) (n int) {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(s.Home(), "logs", "*.log"))
	if err != nil {
		t.Fatal(err)
	}
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		n += bytes.Count(text, []byte("[cas-publish-config-fail]"))
	}
	return n
}
