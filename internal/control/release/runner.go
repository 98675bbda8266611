package release

import (
	"context"
	"log/slog"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release/announce"
	"github.com/bluegreen-go/bluegreen/internal/control/release/gates"
	"github.com/bluegreen-go/bluegreen/internal/control/release/observe"
	"github.com/bluegreen-go/bluegreen/internal/control/release/queue"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/release/recordstore"
	"github.com/bluegreen-go/bluegreen/internal/control/release/steps"
	"github.com/bluegreen-go/bluegreen/internal/control/status/timeline"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// Runner runs the releases in a store. Its methods are safe for concurrent use, and any number of
// runners may run the same release.
type Runner struct {
	store            *store.Store
	author           string
	deployer         steps.Deployer     // nil: as the plan configures
	controller       Controller         // nil: see [WithController]
	fakeGates        func(*gates.Gates) // nil except in tests
	migrate          steps.Migration    // nil: see [WithMigration]
	rekey            steps.Rekey        // nil: see [WithMigration]
	gateObserver     func(gates.GateResult)
	pollInterval     time.Duration
	changeObserver   func(record.Change)
	eventObserver    func(timeline.Event) // may be nil
	log              *slog.Logger
	panelURL         string // see [WithPanelURL]
	expectedRevision int64
	failsFast        bool   // see [WithFailFast]
	suspendsAtEnd    bool   // see [WithSuspensionAtEnd]
	isUnasked        bool   // see [Runner.Unasked]
	checksHost       bool   // see [WithHostChecks]
	beginsRevert     bool   // see [Runner.Revert]
	isUrgent         bool   // see [Runner.refuseCredentials]
	configNamespace  string // see [WithConfigFiles]
	configFiles      map[string]string
	commands         *given.Set
	addsOwnPlans     bool     // to commands; see [WithCommands]
	approvedServices []string // see [WithApprovalOf]
	job              Job
	overtaken        []queue.Begun  // see [Runner.After]
	earlier          *record.Record // see [Runner.Reopening]
	caller           Caller
	startAbort       AbortStarter // nil: a rollback waits for its abort
}

// NewRunner returns a runner over a store.
func NewRunner(s *store.Store, opts ...Option) *Runner {
	r := &Runner{
		store: s, author: store.DefaultAuthor(), pollInterval: 500 * time.Millisecond,
		changeObserver: func(record.Change) {}, gateObserver: func(gates.GateResult) {}, log: slog.Default(),
		commands: &given.Set{}, addsOwnPlans: true,
	}
	for _, o := range opts {
		o.apply(r)
	}
	return r
}

func (r *Runner) client() recordstore.Client {
	return recordstore.Client{Store: r.store, Author: r.author, Log: r.log}
}

func (r *Runner) reader() observe.Reader {
	outages, _ := r.controller.(observe.OutageReporter)
	return observe.Reader{Client: r.client(), Outages: outages, ReleasedElsewhere: r.readReleasedElsewhere}
}

func (r *Runner) newNotifier(c recordstore.Client) *announce.Notifier {
	n := announce.New(c, r.panelURL)
	n.Commands = r.commands
	return n
}

// configs returns an executor for the operations on configuration documents.
func (r *Runner) configs() *steps.Executor { return &steps.Executor{Reader: r.reader()} }

// Option configures a [Runner].
type Option interface{ apply(*Runner) }

type optionFunc func(*Runner)

func (f optionFunc) apply(r *Runner) { f(r) }

// WithAuthor sets the name that changes are recorded under. The default is user@host.
func WithAuthor(name string) Option { return optionFunc(func(r *Runner) { r.author = name }) }

// WithDeployer replaces the deployment that the plan configures, for programs that deploy by
// themselves. The plan still needs deploy.command or deploy.url, which runners without this option use.
func WithDeployer(d steps.Deployer) Option { return optionFunc(func(r *Runner) { r.deployer = d }) }

// WithCommands sets the commands that the runner may execute. Without this option, it has those of the plans that it
// has begun itself. At a step that needs another command, [Runner.Run] waits and tells people, and still watches and
// aborts. A receiver whose variables were not given gets no messages. A [steps.Deployer] needs no command.
func WithCommands(commands *given.Set) Option {
	return optionFunc(func(r *Runner) { r.commands, r.addsOwnPlans = commands, false })
}

// WithCommandsOf lets the runner execute the commands of these plans too, or of these templates of plans. A text that
// is neither gives no command.
func WithCommandsOf(plans ...string) Option {
	return optionFunc(func(r *Runner) {
		for _, text := range plans {
			_ = r.commands.AddFile(text) // the step that lacks a command names it
		}
	})
}

// WithPoll sets how often the runner checks the release for new inputs of operators. The default is
// 500 ms.
func WithPoll(d time.Duration) Option { return optionFunc(func(r *Runner) { r.pollInterval = d }) }

// WithObserver sets a function that is called with each change that this runner makes or reads.
func WithObserver(f func(record.Change)) Option {
	return optionFunc(func(r *Runner) { r.changeObserver = f })
}

// WithEventObserver sets a function that is called with each event of the timeline, before the observer of its
// change. It also gets the events that no record stores: the start of an added watch, harm, and its end.
func WithEventObserver(f func(timeline.Event)) Option {
	return optionFunc(func(r *Runner) { r.eventObserver = f })
}

// WithFailFast makes [Runner.Run] return when the release stays aborted or has failed, instead of
// waiting for an operator. Its error is then nil, and the [record.State] of its record has the status and the reason.
func WithFailFast(on bool) Option { return optionFunc(func(r *Runner) { r.failsFast = on }) }

// WithGateObserver sets a function that is called when the answer of a gate differs from its
// previous answer in the same step. Calls are never concurrent.
func WithGateObserver(f func(gates.GateResult)) Option {
	return optionFunc(func(r *Runner) { r.gateObserver = f })
}

// WithLogger sets the logger for problems that do not harm a release, such as a message that could
// not be sent. The default is [slog.Default].
func WithLogger(l *slog.Logger) Option { return optionFunc(func(r *Runner) { r.log = l }) }

// WithPanelURL sets the URL at which people reach the panel. Notifications link to it, unless their
// receiver has its own [plan.Notify.Panel].
func WithPanelURL(url string) Option { return optionFunc(func(r *Runner) { r.panelURL = url }) }

// WithMigration sets the functions for [plan.Messages.Migrate]. Pass Migrate and RekeyForRelease of package
// internal/rocketmq/handover. Without them, the runner migrates no group, and asks if the old code would get the messages of the new code.
func WithMigration(m steps.Migration, rekey steps.Rekey) Option {
	return optionFunc(func(r *Runner) { r.migrate, r.rekey = m, rekey })
}

// WithDecidedOn sets the revision of the release that an operator saw when deciding on the input to
// [Runner.Submit] or [Runner.Override]. Both return a [MovedError] if the release has changed since.
// Pause, Abort and Rollback are refused only if something other than the normal progress of the steps has
// changed it.
func WithDecidedOn(revision int64) Option {
	return optionFunc(func(r *Runner) { r.expectedRevision = revision })
}

// WithConfigFiles gives the runner what it needs to begin a plan with the field config: the namespace
// of documents that name none, and the content of each file by its name in the plan. The caller checks
// the syntax of the files. Any runner can continue such a release.
func WithConfigFiles(namespace string, contents map[string]string) Option {
	return optionFunc(func(r *Runner) { r.configNamespace, r.configFiles = namespace, contents })
}

// WithController lets the runner begin and execute releases whose plan has deploy.controller. A
// runner without this option cannot scale the colours. It can abort such a release and give it
// inputs, and its [Runner.Run] waits while the controller executes the steps.
func WithController(c Controller) Option {
	return optionFunc(func(r *Runner) { r.controller, r.deployer = c, c })
}

// Controller deploys the code of a release and scales its colours, on a platform such as
// Kubernetes. Its plans have the field deploy.controller.
type Controller interface {
	steps.Deployer
	// Check returns an error if the controller must not execute the release. The runner calls it
	// each time that it has read the release, and returns the error.
	Check(rec *record.Record) error
	// Prepare blocks until both colours have the processes that the present step needs. An error
	// fails the step.
	Prepare(ctx context.Context, rec *record.Record) error
}

// isRunByController reports whether a controller, and not this runner, executes the release.
func (r *Runner) isRunByController(rec *record.Record) bool {
	return r.controller == nil && rec.ParsedPlan().Deploy.Controller != nil
}

// checkMayExecute returns an error if this runner must not execute the release.
func (r *Runner) checkMayExecute(rec *record.Record) error {
	if r.isRunByController(rec) {
		return textControllerOnly.NewError(rec.Release(), record.ErrIllegal, rec.ParsedPlan().Deploy.Controller.Name)
	}
	if err := rec.CheckMayRun(); err != nil || r.controller == nil {
		return err
	}
	return r.controller.Check(rec)
}
