package release_test

import (
	"context"
	"regexp"
	"slices"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const healthRulesGroup = "BG_HEALTH"

// serviceChain is three services in a row, with one process of each colour.
type serviceChain struct {
	t             *testing.T
	server        *nacos.Server
	blueProcesses []*dubbotest.Node
}

var chainServices = []string{"cart", "billing", "bank"}

func chainInterface(service string) string { return "bluegreen.health." + service }

// startColor starts a colour, callees first. Version v2 of the last service fails every tenth call.
func (c *serviceChain) startColor(color sdk.Color, version string) (nodes []*dubbotest.Node) {
	var below []string
	for _, name := range slices.Backward(chainServices) {
		cfg := dubbotest.Config{
			App: name, Color: color.String(), Version: version, Registry: c.server.Addr(), RulesGroup: healthRulesGroup,
			Provide: []string{chainInterface(name)}, Consume: below, SkipStopNotice: true,
		}
		if version == "v2" && below == nil {
			cfg.FailEvery = 10
		}
		nodes, below = append(nodes, dubbotest.Start(c.t, cfg)), cfg.Provide
	}
	return nodes
}

// TestFailingVersionAbortsRelease runs a plan without any gate. The deployment is manual, because
// only the test's goroutine may start processes.
func TestFailingVersionAbortsRelease(t *testing.T) {
	t.Parallel()
	c := &serviceChain{t: t, server: nacos.Shared(t)}
	s := store.New(rulestest.Open(t, c.server.Addr(), healthRulesGroup), store.WithQuiet(time.Second), store.WithTimeout(eventually.Limit))
	if _, err := s.Create(t.Context(), "chain", chainServices); err != nil {
		t.Fatal(err)
	}
	if err := s.SetJitter(t.Context(), maxWriteJitter); err != nil {
		t.Fatal(err)
	}
	c.startColor(sdk.Green, "v1")
	c.blueProcesses = c.startColor(sdk.Blue, "v1")
	first := chainInterface("cart")
	gateway := dubbotest.Start(t, dubbotest.Config{
		App: "door", Registry: c.server.Addr(), RulesGroup: healthRulesGroup, Consume: []string{first}, StreamPause: 50 * time.Millisecond,
	})
	gateway.Stream(first, chainInterface("billing")+"("+chainInterface("bank")+")", 2)
	r := run.NewRunner(s, run.WithObserver(func(c run.Change) { t.Log(c) }))
	const plan = "{apiVersion: bluegreen/v1, channel: chain, release: v2, first: blue, deploy: {manual: true}, ramp: {steps: [10, 25, 50], hold: auto}}"
	if _, err := r.Begin(t.Context(), plan); err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() { defer close(ended); _, _ = r.Run(ctx, "chain") }()
	defer func() { cancel(); <-ended }()
	var rec *run.Record
	await := func(status run.Status) {
		eventually.True(t, "the release is "+string(status), func() bool {
			now, err := r.Get(t.Context(), "chain")
			if err == nil {
				rec = now
			}
			return err == nil && (now.State.Status == status || now.State.Status == run.Failed)
		})
	}
	await(run.Waiting)
	for _, n := range c.blueProcesses {
		n.Stop()
	}
	c.startColor(sdk.Blue, "v2")
	if _, err := r.Submit(t.Context(), "chain", run.Continue, ""); err != nil {
		t.Fatal(err)
	}
	await(run.Aborted)
	want := regexp.MustCompile(`^gate health has failed: worse: bank Who: \d+ of \d+ calls failed on blue, \d+ of [\d,]+ on green; failures propagated by the callers billing, cart, door$`)
	if share := rec.Step().Share; !want.MatchString(rec.State.Why) || share.Blue*3 > share.Green {
		t.Errorf("%s in the step %s: %s\nwant an abort in the first or second step: %s", rec.State.Status, rec.Step(), rec.State.Why, want)
	}
	t.Logf("the caller saw: %v", gateway.StopStream().Errors)
}
