package reconciler

import (
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/session"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// findings is what a pass has found and done. The status is made from it.
type findings struct {
	state   *session.State // nil: Nacos could not be read, or has lost the release
	health  *verdict.Health
	verdict string             // of the board; "": no release runs, or it could not be read
	account *timeline.Timeline // nil: no release runs, or it could not be read
	invalid []error            // of the object and of its templates
	refusal error              // the error in the object itself
	// warnings are blockers that need attention. waits are blockers that usually end by themselves.
	warnings, waits []string
	outdated        []string                  // pods with earlier Secrets or settings
	unrouted        []string                  // Services whose callers ignore the colours
	plainCallers    []string                  // callers without the SDK that follow through a Service
	unpinned        []string                  // images that may differ between the pods of a version
	rejected        decision.Rejections       // the changes in the templates that were taken back
	harm            string                    // how users fare worse than before the release; "" if they do not
	observed        []v1alpha1.TemplateStatus // nil: the templates were not read
	services        []v1alpha1.ServiceStatus  // nil: the release is unknown
	syncID          string
	unscraped       metav1.Condition // set if isRoutingKnown

	isDeleted      bool // the object is being deleted
	isRemoved      bool // nothing is left to do before its deletion
	isAdopting     bool
	isBypassing    bool // the action deploy-now is in progress
	isSyncing      bool // a pipeline may still be applying the manifests of syncID
	runsTemplates  bool // both colours have the versions of all templates
	hasStuckPods   bool
	isRoutingKnown bool // unrouted is complete
	isReturning    bool // services go back to their templates
	isCollecting   bool // changed templates wait for more changes
	hasNextChange  bool // a service waits for a release that has not begun
	hasSteered     bool // this pass has changed the release, so its view of the cluster is older
}

// Phases outside of a release.
const (
	phaseAdopting   = "Adopting"
	phaseIdle       = "Idle"
	phaseCollecting = "Collecting"
	phaseReplacing  = "Replacing"
	phaseRemoving   = "Removing"
	phaseManual     = "Manual" // an operator runs a release without the controller
	phaseUnknown    = "Unknown"
)

func (f *findings) phase() string {
	switch {
	case f.isDeleted:
		return phaseRemoving
	case f.isBypassing:
		return phaseReplacing
	case f.state == nil:
		return phaseUnknown
	case f.state.Progress.IsRunning():
		return capitalize(string(f.state.Progress.Step().Phase))
	case !f.state.IsIdle():
		return phaseManual
	case f.isReturning:
		return phaseRemoving
	case f.isAdopting:
		return phaseAdopting
	case f.isCollecting || f.isSyncing:
		return phaseCollecting
	}
	return phaseIdle
}

// capitalize turns words such as given-up into a reason such as GivenUp.
func capitalize(words string) (reason string) {
	for word := range strings.SplitSeq(words, "-") {
		if word != "" {
			reason += strings.ToUpper(word[:1]) + word[1:]
		}
	}
	return reason
}

func (f *findings) warn(err error) {
	if err != nil {
		f.warnings = append(f.warnings, strings.Split(err.Error(), "\n")...)
	}
}

func (f *findings) addShortages(all []cluster.Shortage) {
	for _, s := range all {
		if s.IsStuck {
			f.warnings, f.hasStuckPods = append(f.warnings, s.Text.String()), true
		} else {
			f.waits = append(f.waits, s.Text.String())
		}
	}
}

// observe adds the state of the pods, the blockers of the release and the verdict.
func (p *pass) observe(ctx context.Context) {
	if p.state == nil {
		return
	}
	p.describeDecision(ctx)
	decisions := len(p.waits)
	for _, color := range sdk.Colors {
		p.addShortages(p.view.Shortages(color, nil, p.state.Scale()))
	}
	if p.state.IsIdle() {
		p.waitTimer, p.doubtTimer = conditionTimer{}, conditionTimer{}
		return
	}
	p.warn(p.observeRelease(ctx))
	if rec := p.state.Record; rec != nil && rec.Revision != p.timedRevision {
		p.waitTimer, p.timedRevision = conditionTimer{}, rec.Revision
	}
	switch isOverdue := p.waitTimer.isOverdue(len(p.waits) > decisions); {
	case !isOverdue && len(p.warnings) == 0: // each step waits for pods and processes for a while
		p.waits = p.waits[:decisions]
	case isOverdue && p.state.Channel.DrainedColor() != sdk.Neutral:
		p.waits = append(p.waits, p.describeDrainBlockers()...)
	}
}

// observeRelease adds the processes that the release waits for, the verdict, and how users fare.
func (p *pass) observeRelease(ctx context.Context) error {
	board, err := p.session.Watcher.Look(ctx)
	if err != nil {
		return fmt.Errorf("cannot read the release in Nacos: %w", err)
	}
	p.health, p.account, p.verdict = board.Health, board.Timeline, board.Verdict().String()
	if board.Timeline != nil {
		p.waits = append(p.waits, board.Timeline.Blocked.Lines()...)
	}
	for _, blocker := range board.Holds {
		p.waits = append(p.waits, blocker.String())
	}
	if p.doubtTimer.isOverdue(p.usersSuffer()) || p.usersSuffer() && p.account.Users.State == timeline.Worse {
		p.harm = p.account.Users.Text.String()
	}
	return nil
}

// describeDecision adds the decision that the release waits for.
func (p *pass) describeDecision(ctx context.Context) {
	const annotate = "set the annotation " + v1alpha1.AnnotationAction + "="
	if p.hasOnlyRejectedChanges() {
		p.warnings = append(p.warnings, describeRejections(p.rejected)...)
	}
	if !p.state.Progress.IsRunning() || p.isBypassing || p.state.Progress.IsAborted() && p.isCollecting {
		return
	}
	actions := func(more ...string) string {
		next := timeline.Of(p.state.Record, timeline.Input{}).Next
		var others []string
		for _, in := range record.Offered(p.session.Runner.Possible(ctx, p.state.Record)) {
			if string(in) != next.Command {
				others = append(others, string(in))
			}
		}
		reason := next.Reason.String()
		if p.state.Progress.IsAborted() && next.Command == string(record.Rollback) { // the timeline assumes colours of a fixed size
			reason = "the old code has all requests and all replicas; this also removes the pods with the new code"
		}
		step := annotate + next.Command
		if next.Command == "get" { // each input would be premature
			step = "run bluegreen get " + p.state.Record.Channel
		}
		text := fmt.Sprintf("next: %s (%s); other actions: %s", step, reason, strings.Join(append(others, more...), ", "))
		return strings.TrimSuffix(text, "; other actions: ")
	}
	switch s := p.state.Progress.State; s.Status {
	case record.Waiting:
		p.waits = append(p.waits, strings.TrimSuffix("waits for an operator: "+s.Why, ": ")+"; "+actions())
	case record.Paused:
		p.waits = append(p.waits, "paused by an operator; "+actions())
	case record.Failed, record.Aborted:
		why := strings.TrimSuffix(string(s.Status)+": "+s.Why, ": ")
		p.warnings = slices.Insert(p.warnings, 0, why+"; "+actions(v1alpha1.ActionDeployNow)+"; or change or revert the templates")
	}
}

// waitingServices returns the services whose changes are in no release yet.
func (f *findings) waitingServices() (names []string) {
	for _, s := range f.services {
		if s.State == v1alpha1.ServiceWaiting && s.Wanted != s.Running {
			names = append(names, s.Name)
		}
	}
	return names
}

// usersSuffer reports whether users fare worse than before the release, with or without proof.
func (f *findings) usersSuffer() bool { return f.account != nil && f.account.Users.Suffer() }
