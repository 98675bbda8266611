package release

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// batchDeployer restarts the processes of each deployment and records their number.
type batchDeployer struct {
	*testCluster
	clientsByBootID  map[string]*sdk.Client
	deployedBatches  []string
	afterSecondBatch func() // is called after the second batch
}

func (b *batchDeployer) addProcess(service string, c sdk.Color, version string) {
	b.startProcess(service, c, version)
	client := b.clients[service+"/"+c.String()]
	delete(b.clients, service+"/"+c.String())
	b.clientsByBootID[client.Identity().Boot] = client
}

// Deploy implements Deployer.
func (b *batchDeployer) Deploy(_ context.Context, d record.Deployment) error {
	b.deployedBatches = append(b.deployedBatches, fmt.Sprint(d.Color, " ", len(d.Processes)))
	for _, p := range d.Processes {
		if err := b.clientsByBootID[p.Boot].Shutdown(context.Background()); err != nil {
			return err
		}
		delete(b.clientsByBootID, p.Boot)
		b.addProcess(p.Service, d.Color, "v2")
	}
	if len(b.deployedBatches) == 2 {
		b.afterSecondBatch()
	}
	return nil
}

// A release with batches restarts one process of each service first, and then larger batches. A
// runner that takes over continues after the last batch.
func TestDeploymentRestartsInBatches(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		b := &batchDeployer{testCluster: w, clientsByBootID: map[string]*sdk.Client{}}
		for key, c := range w.clients {
			if id := c.Identity(); id.Color != sdk.Neutral {
				b.clientsByBootID[id.Boot] = c
				delete(w.clients, key)
			}
		}
		for range 4 {
			b.addProcess("order", sdk.Blue, "v1")
		}
		r := w.newRunner(WithDeployer(b))
		if _, err := r.Begin(t.Context(), strings.Replace(shopPlan, "warm: 10s", "warm: 10s, batches: {sizes: [1, 3]}", 1)); err != nil {
			t.Fatal(err)
		}
		mortal, kill := context.WithCancel(t.Context())
		b.afterSecondBatch = kill
		if _, err := r.Run(mortal, "checkout"); err == nil {
			t.Fatal("the runner lives")
		}
		rec, err := w.newRunner(WithDeployer(b)).Run(t.Context(), "checkout")
		if err != nil || rec.State.Status != record.Completed {
			t.Fatalf("%v, %+v", err, rec)
		}
		if got := strings.Join(b.deployedBatches, ", "); got != "blue 2, blue 3, blue 1, green 2" {
			t.Errorf("restarted %s", got)
		}
	})
}

func TestDeploymentWaitsForWorkThatHasRevokedTheCertificate(t *testing.T) {
	tier.Slow(t)
	withCluster(t, func(t *testing.T, w *testCluster) {
		w.runUntilStep(quickPlan, "close blue", record.Running)
		requests := w.clients["payment/blue"].Activity().Counter("checkout")
		requests.Begin(sdk.Blue)
		<-time.After(time.Minute)
		if w.runExpectingStatus(record.Failed); w.formatDeployLog() != "" {
			t.Errorf("deployed %s during a request", w.formatDeployLog())
		}
		requests.End(sdk.Blue)
		w.submitAndRun(record.Retry, record.Completed)
	})
}
