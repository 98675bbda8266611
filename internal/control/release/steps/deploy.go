package steps

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/system/network"
	"github.com/bluegreen-go/bluegreen/internal/system/shell"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Deployer installs code on a colour that is drained.
type Deployer interface {
	// Deploy returns when the deployment has started or is complete. The runner then waits until
	// the new processes are there. It may call Deploy again for a deployment that was interrupted
	// or has failed.
	Deploy(ctx context.Context, d record.Deployment) error
}

var textDeploymentFailed = message.Declare("reason.deployment", "deploy to %s: %s")

// deploy installs code on the colour of the step and blocks until the new processes are there and
// warm.
func (e *Executor) deploy(ctx context.Context, s *store.Store, rec *record.Record, doc *sdk.Channel) error {
	step := rec.Step()
	if doc.Stage.Of(step.Color) != sdk.Out {
		return textAtStage.NewError(message.Color(step.Color), doc.Stage.Of(step.Color), store.ErrNotDrained)
	}
	if err := e.awaitDeployCommand(ctx, rec, func() bool { return e.needsNoCommand(ctx, s, rec, doc) }); err != nil {
		return err
	}
	if err := e.deployConfig(ctx, rec, doc); err != nil {
		return err
	}
	var calls []record.Deployment
	startedAfter := time.Now()
	if rec.Since.Before(startedAfter) { // another machine's clock may be ahead
		startedAfter = rec.Since
	}
	deployer := e.Deployer
	if len(e.missingDeployment(rec)) > 0 {
		deployer = refusingDeployer{}
	} else if deployer == nil {
		e.output.reset()
		deployer = planDeployer{rec.ParsedPlan().Deploy, &e.output}
	}
	deployer = &fencedDeployer{e.Client, rec, deployer}
	limit := rec.DeployTimeout()
	s = s.With(store.WithTimeout(limit))
	began := time.Time{}
	oldBootIDs := map[string]bool{}
	err := e.Lease.DeployOnce(ctx, rec.Revision, func(ctx context.Context) (err error) {
		began = time.Now()
		ctx, cancel := context.WithTimeout(ctx, limit)
		defer cancel()
		reports, _ := s.ChannelReports(ctx, doc) // without them, the uptimes decide
		for _, m := range fleet.ListProcesses(reports) {
			oldBootIDs[m.Report.Identity.Boot] = true
		}
		if err := renewCertificate(ctx, rec, s, step.Color); err != nil {
			return err
		}
		if calls, err = findNeededCalls(ctx, rec, s, doc); err != nil {
			return err
		}
		return callDeployer(ctx, rec, s, deployer, step.Color, calls)
	})
	if err == nil && began.IsZero() { // another runner has called the deployer
		calls, err = findNeededCalls(ctx, rec, s, doc)
	}
	if err != nil {
		return e.awaitUntouchedColor(ctx, s, rec, message.Error(textDeploymentFailed.New(message.Color(step.Color), message.OfError(err)), err))
	}
	if !began.IsZero() {
		limit = max(0, limit-time.Since(began))
	}
	s = s.With(store.WithTimeout(min(limit, rec.StartTimeout())))
	for _, d := range calls {
		want := rec.DeploymentTarget(d)
		if d.Restore && !rec.ParsedPlan().Deploy.Manual && rec.ParsedPlan().Deploy.Batches == nil {
			want.StartedAfter = startedAfter // aborted code may have restarted since its certificate
		}
		want.Queued = rec.QueuedRestarts(d, startedAfter, oldBootIDs)
		if _, err := s.WaitDeployed(ctx, rec.Channel, step.Color, want); err != nil {
			return err
		}
	}
	return awaitConfigDeployed(ctx, rec, s)
}

// awaitJobRuns waits for the runs that an abort lets finish in the processes that the present step restarts.
func awaitJobRuns(ctx context.Context, s *store.Store, rec *record.Record, ch *sdk.Channel) error {
	color := rec.Step().Color
	if !ch.IsWithdrawn(color) {
		return nil
	}
	calls, err := findNeededCalls(ctx, rec, s, ch)
	var restarted []string
	for _, d := range calls {
		restarted = slices.Concat(restarted, d.Services, d.Remove)
	}
	if len(restarted) == 0 {
		return err
	}
	return s.WaitJobRuns(ctx, rec.Channel, color, restarted)
}

// findNeededCalls returns the calls of the present step. With deploy.versions, they name only what differs from the
// running processes, and may be empty.
func findNeededCalls(ctx context.Context, rec *record.Record, s *store.Store, ch *sdk.Channel) ([]record.Deployment, error) {
	if !rec.ListsVersions() {
		return rec.Deployments(ch, rec.Step().Color), nil
	}
	st, err := s.Status(ctx, rec.Channel)
	if err != nil {
		return nil, err
	}
	now := *rec // other goroutines read the record
	now.RecordPatches(st)
	return now.WithoutCurrentServices(now.Deployments(ch, rec.Step().Color), st), nil
}

// callDeployer makes the calls of one deployment. On a colour with rejected code, it needs nothing from
// that code: it restarts broken services without batches.
func callDeployer(ctx context.Context, rec *record.Record, s *store.Store, deployer Deployer, color sdk.Color, calls []record.Deployment) error {
	isRejected := rec.Code.Of(color).IsRejected
	for _, d := range calls {
		if record.IsEmptyDeployment(d) {
			continue
		}
		if isRejected && rec.ParsedPlan().Deploy.Batches != nil {
			st, err := s.Status(ctx, rec.Channel)
			if err != nil {
				return err
			}
			if broken := brokenServices(st, d); len(broken) > 0 {
				whole := d
				whole.Services = append(broken, d.Add...)
				if err := deployer.Deploy(ctx, whole); err != nil {
					return err
				}
				d = restOf(d, whole.Services)
				if len(d.Services) == 0 {
					continue
				}
			}
		}
		if err := deployInBatches(ctx, s, deployer, d, rec); err != nil {
			return err
		}
	}
	return nil
}

// renewCertificate replaces a revoked certificate, so that the deployment interrupts no work.
func renewCertificate(ctx context.Context, rec *record.Record, s *store.Store, color sdk.Color) error {
	_, err := s.Certificate(ctx, rec.Channel, color)
	switch {
	case !errors.Is(err, store.ErrRevoked):
		return nil // the wait for the new code reads it again
	case rec.Code.Of(color).IsRejected:
		_, err = s.Abort(ctx, rec.Channel, color, false)
	case !rec.ParsedPlan().Deploy.Manual: // an operator has deployed before this step
		_, err = s.Certify(ctx, rec.Channel, color)
	}
	return err
}

// brokenServices returns the services of a deployment that batches cannot restart. A batch names
// running processes, and waits until they are idle.
func brokenServices(st *store.Status, d record.Deployment) []string {
	i := slices.IndexFunc(st.Certificates, func(c *store.Certificate) bool { return c.Color == d.Color })
	if i < 0 || !st.Unreadable.IsZero() {
		return nil
	}
	cert := st.Certificates[i]
	count := map[string]int{}
	isBroken := map[string]bool{}
	isCertified := map[string]bool{}
	for _, e := range cert.Roster {
		isCertified[e.Boot] = !e.Abandoned
	}
	for _, b := range cert.Abandoned {
		isBroken[b.Service] = isBroken[b.Service] || b.Color == d.Color && b.Kind == fleet.KindMissing
	}
	for _, p := range st.Processes {
		if p.Color == d.Color && p.Role.RunsCode() {
			count[p.Service]++
			isRestored := p.Converged && p.Version != "" && p.Version == d.Versions[p.Service] // by an earlier batch
			isBroken[p.Service] = isBroken[p.Service] || !isCertified[p.Boot] && !isRestored
		}
	}
	return slices.DeleteFunc(record.Without(d.Services, d.Add), func(service string) bool {
		return !isBroken[service] && count[service] >= max(1, cert.Processes[service])
	})
}

// deployInBatches calls the deployer once. If the plan has batches, it calls the deployer once per batch,
// each time after the processes of the previous batch are back. Services that come and go have a call
// of their own before the batches.
func deployInBatches(ctx context.Context, s *store.Store, deployer Deployer, d record.Deployment, rec *record.Record) error {
	p := rec.ParsedPlan().Deploy
	if p.Batches == nil {
		return deployer.Deploy(ctx, d)
	}
	if len(d.Add)+len(d.Remove) > 0 {
		change := d
		change.Services = d.Add
		if err := deployer.Deploy(ctx, change); err != nil {
			return err
		}
		if d = restOf(d, d.Add); len(d.Services) == 0 {
			return nil
		}
	}
	n := store.Restart{Rule: *p.Batches, Warm: p.Warm, Services: d.Services, Versions: d.Versions, Proof: rec.ProofForSkipping(d), After: &store.Batch{}}
	if !d.Restore {
		n.Version = p.Version
	}
	for {
		b, err := s.NextBatch(ctx, d.Channel, d.Color, n)
		if err != nil || len(b.Processes) == 0 {
			return err
		}
		d.Processes = b.Processes
		n.After = b
		if err := deployer.Deploy(ctx, d); err != nil {
			return err
		}
	}
}

// restOf returns what is left of a deployment after a call for some services, and for all that come and go.
func restOf(d record.Deployment, done []string) record.Deployment {
	d.Services = record.Without(d.Services, done)
	d.Add = nil
	d.Remove = nil
	return d
}

// fencedDeployer returns an error instead of starting a deployment, or its next batch, if the
// release has changed.
type fencedDeployer struct {
	client   recordstore.Client
	record   *record.Record
	delegate Deployer
}

// Deploy implements [Deployer].
func (f *fencedDeployer) Deploy(ctx context.Context, d record.Deployment) error {
	if err := f.client.CheckUpToDate(ctx, f.record); err != nil {
		return err
	}
	if f.record.ListsVersions() { // a script may deploy each line, and a call for batches has only some of the services
		d.Versions = maps.Clone(d.Versions)
		maps.DeleteFunc(d.Versions, func(service, _ string) bool { return !slices.Contains(d.Services, service) })
	}
	return f.delegate.Deploy(ctx, d)
}

// planDeployer is the default [Deployer]. It deploys as the plan configures.
type planDeployer struct {
	settings plan.Deploy
	output   *scriptOutput
}

// Deploy implements [Deployer].
func (p planDeployer) Deploy(ctx context.Context, d record.Deployment) error {
	switch method := p.settings.Method().(type) {
	case plan.ByHand:
		return nil
	case plan.Command:
		return asDeploymentError(ctx, runCommand(ctx, d, string(method), p.output))
	case plan.URL:
		return asDeploymentError(ctx, postToURL(ctx, d, method))
	}
	return textUnsupportedMethod.NewError()
}

// deployGracePeriod is how long the processes of a command may take to exit after SIGTERM.
const deployGracePeriod = 5 * time.Second

// runCommand executes a shell command that deploys.
func runCommand(ctx context.Context, d record.Deployment, command string, output *scriptOutput) error {
	flag := map[bool]string{true: "true"} // a variable that is false is empty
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
		"BLUE_GREEN_SERVICES=" + strings.Join(d.Services, " "), "BLUE_GREEN_RESTORE=" + flag[d.Restore], "BLUE_GREEN_WITNESS=" + flag[d.Witness],
		"BLUE_GREEN_RELEASE_STAGE=" + d.Stage, "BLUE_GREEN_BATCH=" + strings.Join(lines, "\n"),
		"BLUE_GREEN_ADD=" + strings.Join(d.Add, " "), "BLUE_GREEN_REMOVE=" + strings.Join(d.Remove, " "), "BLUE_GREEN_VERSIONS=" + strings.Join(versions, "\n"),
		"BLUE_GREEN_FENCE=" + strconv.FormatInt(d.Fence, 10),
	}}.Output(ctx)
	if err != nil {
		// The cause is usually at the end of the output, and the record keeps only the beginning of a reason.
		room := max(0, record.MaxReasonSize-len("deploy to green: "+err.Error()+": "))
		return fmt.Errorf("%w: %s", err, strings.ToValidUTF8(out[max(0, len(out)-room):], ""))
	}
	output.add(out)
	return nil
}

// postToURL sends the deployment to an HTTP server.
func postToURL(ctx context.Context, d record.Deployment, address plan.URL) error {
	url, err := address.Expand(value.Getenv)
	if err != nil {
		return fmt.Errorf("deploy.url: %w", err)
	}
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

// deployCheckTimeout limits the check of a deployment method.
const deployCheckTimeout = 3 * time.Second

// CheckDeployment returns an error if this process certainly cannot deploy. It deploys nothing.
func CheckDeployment(ctx context.Context, d plan.Deploy) error {
	ctx, cancel := context.WithTimeout(ctx, deployCheckTimeout)
	defer cancel()
	switch method := d.Method().(type) {
	case plan.Command:
		if err := cmp.Or(shell.CheckScript(string(method)), shell.Check(ctx, string(method))); err != nil && ctx.Err() == nil {
			return fmt.Errorf("deploy.command: %w", err)
		}
	case plan.URL:
		if _, err := method.Expand(value.Getenv); err != nil {
			return fmt.Errorf("deploy.url: %w", err)
		}
		u, err := url.Parse(string(method))
		if err != nil {
			return textInvalidDeployURL.NewError()
		}
		if proxy, _ := http.ProxyFromEnvironment(&http.Request{URL: u}); proxy != nil {
			return nil // only the proxy knows whether the server is reachable
		}
		conn, err := network.Dial(ctx, net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), u.Scheme)))
		if err != nil {
			return fmt.Errorf("deploy.url: %w", err)
		}
		return conn.Close()
	}
	return nil
}
