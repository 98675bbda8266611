package rpc_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The short start timeout ends long before the 20 s of the login do.
func TestProviderWithAWrongPasswordEndsAndIsNeverReady(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	for name, c := range map[string]struct {
		mode       string
		namespaces []string // with two, the registrations wait for the location of the rules
	}{
		"by interface":   {dubbotest.Interface, []string{"shop"}},
		"by application": {dubbotest.Application, []string{"shop"}},
		"delayed":        {dubbotest.Interface, []string{"shop", "base"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t)
			w.nacosServer.RequireLogin("shop", "right")
			var registries []string
			for _, namespace := range c.namespaces {
				registries = append(registries, nacosRegistryYAML(w.nacosServer.Addr(), c.mode)+", username: shop, password: wrong, namespace: "+namespace)
			}
			cfg, probe := w.configFromFile("order", "blue", nil, registries...), freeport.Addr(t)
			cfg.StartTimeoutMs, cfg.Env = 10_000, []string{"BLUE_GREEN_PROBE_ADDR=" + probe}
			n, readyAnswers := dubbotest.Spawn(t, cfg), 0
			eventually.True(t, "the process ends", func() bool {
				if res, err := http.Get("http://" + probe + "/readyz"); err == nil {
					if _ = res.Body.Close(); res.StatusCode == http.StatusOK {
						readyAnswers++
					}
				}
				select {
				case <-n.Exited():
					return true
				default:
					return false
				}
			})
			if readyAnswers > 0 || n.ExitCode() == 0 || strings.Contains(n.Log(), "does not listen") {
				t.Errorf("got %d ready answers and the exit code %d, want none, an error, and no blame for the server", readyAnswers, n.ExitCode())
			}
			wantErrorLine(t, n, "refus")
		})
	}
}

func wantErrorLine(t *testing.T, n *dubbotest.Node, text string) {
	t.Helper()
	for line := range strings.Lines(n.Log()) {
		if strings.Contains(line, "ERROR bluegreen: ") && strings.Contains(line, text) {
			return
		}
	}
	t.Errorf("got no error with %q in the log", text)
}

// The public namespace is live: it has a channel, and a process of the same service.
func TestLaterReferenceDoesNotAttractTheRules(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 1, "order"))
	w.awaitConverged(1, w.start("order", "green"))
	registry := nacosRegistryYAML(w.nacosServer.Addr(), dubbotest.Interface)
	cfg := w.configFromFile("order", "blue", []string{"x.user", "x.stock"}, registry+", namespace: test", registry)
	for entry, id := range map[string]int{"x.order": 0, "x.stock": 0, "x.user": 1} {
		cfg.YAML.Text = strings.Replace(cfg.YAML.Text, entry+": {", fmt.Sprintf("%s: {registry-ids: [r%d], ", strings.TrimPrefix(entry, "x."), id), 1)
	}
	cfg.YAML.Text = strings.Replace(cfg.YAML.Text, "  provider:\n", "  provider:\n    registry-ids: [r0]\n", 1)
	n := dubbotest.Start(t, cfg)
	var choices []inventory.RulesChoice
	eventually.True(t, "the process reports its choice", func() bool {
		report := n.State()
		choices, _ = sdk.ReadSections[inventory.RulesChoice](&report, inventory.RulesChoiceSection)
		return len(choices) > 0
	})
	if c := choices[0]; c.Chosen.Namespace != "test" || len(c.Others) != 1 || c.Others[0].Namespace != inventory.PublicNamespace {
		t.Errorf("got %+v, want test, and public as the other location", c)
	}
	eventually.True(t, "the process is ready", func() bool { return n.NotReady() == "" })
}
