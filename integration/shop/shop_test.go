// Package shop_test runs the demonstration with a real Nacos and a Java caller.
package shop_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

const (
	// runID is the suffix of the run's groups in Nacos.
	runID         = "integration"
	rulesGroup    = "BLUE_GREEN_" + runID
	registryGroup = "SHOP_" + runID
	// channelName is the channel of the release.
	channelName = "shop"
	// expectedCertificates is the number of drains in the demo: blue three times, green once.
	expectedCertificates = 4
	// startTimeout and releaseTimeout are the time limits of the run.
	startTimeout   = 2 * eventually.Limit
	releaseTimeout = 10 * time.Minute
	// abortWindow is how long after an abort requests may cross.
	abortWindow = 3 * time.Second
	// loadThreads and gap define the load of the Java caller: about 4 purchases per second with a
	// dozen calls each. The shop has its own load on the same machine.
	loadThreads  = 2
	callInterval = 500 * time.Millisecond
	// callTimeout is long enough for a call to order in which one of its own calls times out after
	// 3 s and is retried. A slow machine must not cause a failure.
	callTimeout = 10 * time.Second
	// minCalls is less than the number of calls in any complete release.
	minCalls = 100
)

// TestReleaseWithAJavaCaller runs examples/shop with a real Nacos. It must exit with code 0, as
// with the built-in Nacos. At the same time, a Java Dubbo caller that does not use this module
// makes purchases without retries. No purchase may fail, reach a drained process at any level of
// its calls, or be served by both colours.
func TestReleaseWithAJavaCaller(t *testing.T) {
	server, messages := nacos.Shared(t), rocketmq.Shared(t)
	java := javacaller.Start(t, javacaller.Config{
		Registry: server.Addr(), Group: registryGroup, Interface: "demo.shop.order", Methods: []string{"Call"},
		Mode: javacaller.Application, Request: "purchase", Timeout: callTimeout,
	})
	log := watchRelease(t, server.Addr())
	verdictFile := filepath.Join(t.TempDir(), "verdict.json")
	run := startShop(t, "-fast", "-nacos", server.Addr(), "-rocketmq", messages.NameServer().Addr(), "-run", runID, "-json", verdictFile)

	log.awaitCondition(t, run, startTimeout, "the Java caller reaches order", func() bool { return javaCallsSucceed(t, java) })
	if err := java.Load(loadThreads, callInterval); err != nil {
		t.Fatal(err)
	}
	loaded := time.Now()
	log.awaitCondition(t, run, releaseTimeout, "the release ends", log.isFinished)
	load, err := java.StopLoad()
	if err != nil {
		t.Fatal(err)
	}
	select {
	case <-run.Done():
	case <-time.After(eventually.Limit):
		t.Fatal("the shop does not end after its release")
	}
	t.Logf("%s", run.Tail(200))
	checkVerdict(t, run, verdictFile)
	log.checkJavaCalls(t, loaded, load)
}

// startShop starts the demonstration.
func startShop(t *testing.T, args ...string) *proc.Process {
	t.Helper()
	exe, err := shopCommand.Path()
	if err != nil {
		t.Fatal(err)
	}
	p, err := proc.Start(proc.Config{Path: exe, Args: args, Dir: t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		p.Stop(20 * time.Second)
		if t.Failed() {
			t.Logf("last lines of the shop:\n%s", p.Tail(40))
		}
	})
	return p
}

// javaCallsSucceed reports whether several consecutive Java calls are answered.
func javaCallsSucceed(t *testing.T, java *javacaller.Caller) bool {
	t.Helper()
	tally, err := java.Call(1, 0)
	if err == nil && tally.Failed() == 0 {
		tally, err = java.Call(5, 0)
	}
	if err != nil {
		t.Fatal(err)
	}
	return tally.Failed() == 0
}

// checkVerdict checks the verdict of the shop. The processes also count calls of the Java caller
// that they receive while they are drained.
func checkVerdict(t *testing.T, shop *proc.Process, file string) {
	t.Helper()
	if err := shop.Err(); err != nil {
		t.Errorf("the shop ended with %v, want exit code 0", err)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var v struct {
		OK           bool     `json:"ok"`
		Failures     []string `json:"failures"`
		Roots        int      `json:"roots"`
		Failed       int      `json:"failed"`
		OnDrained    *int     `json:"callsOnDrained"`
		Certificates int      `json:"certificates"`
	}
	if err := json.Unmarshal(text, &v); err != nil {
		t.Fatal(err)
	}
	if !v.OK || v.Failed != 0 || v.OnDrained == nil || *v.OnDrained != 0 || v.Certificates != expectedCertificates || v.Roots == 0 {
		t.Errorf("verdict %s, want ok with %d certificates", text, expectedCertificates)
	}
}
