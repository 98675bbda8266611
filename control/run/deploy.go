package run

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/outbound"
	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/shell"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Deployment describes one call of a [Deployer].
type Deployment struct {
	Channel string    `json:"channel"`
	Release string    `json:"release"`
	Color   sdk.Color `json:"color"`
	// Services lists the services to deploy, including those of Add.
	Services []string `json:"services"`
	// Add lists the services that the previous code does not have, and Remove the services to stop.
	// With Restore, they are the reverse of the plan's.
	Add    []string `json:"add,omitempty"`
	Remove []string `json:"remove,omitempty"`
	// Versions has the versions to restore, for the services that have reported one. For a
	// [Controller], it has the version of every service that the colour must run.
	Versions map[string]string `json:"versions,omitempty"`
	// Stage is the stage of the plan; empty if the plan has no stages.
	Stage string `json:"stage,omitempty"`
	// Restore means that the deployment must install the code from before the release.
	Restore bool `json:"restore,omitempty"`
	// Fence is the revision of the release that requests the deployment. It grows with each
	// deployment and with each other change of the release. A deployment with a lower fence than a
	// later one is outdated and must stop.
	Fence int64 `json:"fence,omitempty"`
	// Processes lists the processes to restart if the plan has batches. Otherwise it is empty, and
	// all processes of the colour restart.
	Processes []store.Restarting `json:"processes,omitempty"`
}

// deployInBatches calls the deployer once. If the plan has batches, it calls the deployer once per batch,
// each time after the processes of the previous batch are back. Services that come and go have a call
// of their own before the batches.
func deployInBatches(ctx context.Context, s *store.Store, deployer Deployer, d Deployment, p plan.Deploy) error {
	if p.Batches == nil {
		return deployer.Deploy(ctx, d)
	}
	if len(d.Add)+len(d.Remove) > 0 {
		change := d
		change.Services = d.Add
		if err := deployer.Deploy(ctx, change); err != nil {
			return err
		}
		if d.Services, d.Add, d.Remove = excludeStrings(d.Services, d.Add), nil, nil; len(d.Services) == 0 {
			return nil
		}
	}
	n := store.Restart{Rule: *p.Batches, Warm: p.Warm, Services: d.Services, Versions: d.Versions, After: &store.Batch{}}
	if !d.Restore {
		n.Version = p.Version
	}
	for {
		b, err := s.NextBatch(ctx, d.Channel, d.Color, n)
		if err != nil || len(b.Processes) == 0 {
			return err
		}
		d.Processes, n.After = b.Processes, b
		if err := deployer.Deploy(ctx, d); err != nil {
			return err
		}
	}
}

// fencedDeployer returns an error instead of starting a deployment, or its next batch, if the
// release has changed.
type fencedDeployer struct {
	runner   *Runner
	record   *Record
	delegate Deployer
}

// Deploy implements [Deployer].
func (f *fencedDeployer) Deploy(ctx context.Context, d Deployment) error {
	if err := f.runner.checkUpToDate(ctx, f.record); err != nil {
		return err
	}
	return f.delegate.Deploy(ctx, d)
}

// planDeployer is the default [Deployer]. It deploys as the plan configures.
type planDeployer plan.Deploy

// Deploy implements [Deployer].
func (p planDeployer) Deploy(ctx context.Context, d Deployment) error {
	switch method := plan.Deploy(p).Method().(type) {
	case plan.ByHand:
		return nil
	case plan.Command:
		return d.runCommand(ctx, string(method))
	case plan.URL:
		return d.postToURL(ctx, string(method))
	}
	return errors.New("this runner does not support the deployment method of the plan")
}

// deployGracePeriod is how long the processes of a command may take to exit after SIGTERM.
const deployGracePeriod = 5 * time.Second

// runCommand executes a shell command that deploys.
func (d Deployment) runCommand(ctx context.Context, command string) error {
	restore := ""
	if d.Restore {
		restore = "true"
	}
	lines := make([]string, len(d.Processes))
	for i, p := range d.Processes {
		lines[i] = p.String()
	}
	var versions []string
	for _, service := range slices.Sorted(maps.Keys(d.Versions)) {
		versions = append(versions, service+" "+d.Versions[service])
	}
	out, err := shell.Command{Line: command, Grace: deployGracePeriod, Env: []string{
		"BLUE_GREEN_CHANNEL=" + d.Channel, "BLUE_GREEN_RELEASE=" + d.Release, "BLUE_GREEN_COLOR=" + d.Color.String(),
		"BLUE_GREEN_SERVICES=" + strings.Join(d.Services, " "), "BLUE_GREEN_RESTORE=" + restore,
		"BLUE_GREEN_RELEASE_STAGE=" + d.Stage, "BLUE_GREEN_BATCH=" + strings.Join(lines, "\n"),
		"BLUE_GREEN_ADD=" + strings.Join(d.Add, " "), "BLUE_GREEN_REMOVE=" + strings.Join(d.Remove, " "), "BLUE_GREEN_VERSIONS=" + strings.Join(versions, "\n"),
		"BLUE_GREEN_FENCE=" + strconv.FormatInt(d.Fence, 10),
	}}.Output(ctx)
	if err != nil {
		// The cause is usually at the end of the output, and the record keeps only the beginning of a reason.
		room := max(0, maxReasonSize-len("deploy to green: "+err.Error()+": "))
		return fmt.Errorf("%w: %s", err, strings.ToValidUTF8(out[max(0, len(out)-room):], ""))
	}
	return nil
}

// postToURL sends the deployment to an HTTP server.
func (d Deployment) postToURL(ctx context.Context, url string) error {
	body, err := json.Marshal(d)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(body))
	if err != nil {
		return fmt.Errorf("deploy.url: %w", outbound.WithoutURL(err))
	}
	req.Header.Set("Content-Type", "application/json")
	resp, err := outbound.Client{}.Do(req)
	if err != nil {
		return fmt.Errorf("%s: %w", outbound.Origin(req), err)
	}
	if !resp.IsSuccess() {
		return fmt.Errorf("%s: %s", outbound.Origin(req), resp.Summary)
	}
	return nil
}
