// Package session connects one Channel object to Nacos. It reads the state of the channel there, and
// runs its release in the background with the runner of package release.
//
// A session keeps nothing that a new process needs: another controller continues from Nacos and
// Kubernetes alone.
package session

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/decision"
	"github.com/bluegreen-go/bluegreen/controller/internal/policy"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/handover"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Config has the settings that all sessions share.
type Config struct {
	Backend      store.Backend
	StoreOptions []store.Option
	Policy       *policy.Policy
	PanelURL     string
	Logger       *slog.Logger
}

// Session is the connection of one object. Only the reconciler of the object may call its methods.
type Session struct {
	Store   *store.Store
	Runner  *release.Runner
	Watcher *status.Watcher
	// Commands has those that the plan of the object has had since the session began. The runner executes no others.
	Commands given.Set

	backend  store.Backend
	executor *executor
	log      *slog.Logger
	stop     context.CancelFunc
	ended    chan struct{} // closed when the runner has returned; nil if none was started
}

// New returns the session of the channel in the scope.
func New(cfg Config, scope *cluster.Scope) *Session {
	object := scope.Namespace + "/" + scope.Channel
	author, log := "controller of "+object, cfg.Logger.With("channel", object)
	inventory := func(ctx context.Context) (store.Inventory, error) {
		v, err := scope.Read(ctx)
		if err != nil {
			return store.Inventory{}, err
		}
		return v.Inventory(), nil
	}
	s := &Session{backend: cfg.Backend, log: log}
	s.Store = store.New(cfg.Backend, append(slices.Clip(cfg.StoreOptions),
		store.WithAuthor(author), store.WithInventory(inventory))...)
	s.executor = &executor{session: s, scope: scope, policy: cfg.Policy, object: object}
	s.Watcher = status.NewWatcher(s.Store, scope.Channel)
	s.Runner = release.NewRunner(s.Store, release.WithAuthor(author), release.WithController(s.executor), release.WithLogger(log), release.WithPanelURL(cfg.PanelURL),
		release.WithMigration(handover.Migrate, handover.RekeyForRelease), release.WithCommands(&s.Commands))
	return s
}

// State is the state of a channel in Nacos.
type State struct {
	Channel *sdk.Channel   // nil: it does not exist
	Record  *record.Record // of the last release; nil: there was none
	// Progress is nil unless the last release is the controller's.
	Progress *decision.Progress
}

// IsIdle reports whether no release runs, of the controller or of an operator.
func (s *State) IsIdle() bool {
	return (s.Channel == nil || !s.Channel.IsActive()) && (s.Record == nil || s.Record.State.Over())
}

// Scale returns how large the colours must be.
func (s *State) Scale() cluster.Scale {
	if p := s.Progress; p.IsRunning() && s.Channel != nil && !s.Channel.IsActive() && !s.Record.MayBegin(time.Now()) {
		return cluster.ScaleOf(s.Channel, nil) // the release waits for its time window
	}
	return cluster.ScaleOf(s.Channel, s.Progress)
}

// Read returns the state of the channel in Nacos. With a view, a rollback changes only the services of its release.
func (s *Session) Read(ctx context.Context, v *cluster.View) (*State, error) {
	channel := s.executor.scope.Channel
	rec, err := s.Runner.Get(ctx, channel)
	if err != nil && !errors.Is(err, record.ErrNoRelease) {
		return nil, err
	}
	doc, err := s.Store.Document(ctx, channel)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return nil, err
	}
	progress := decision.ProgressOf(rec, s.executor.object)
	if v != nil {
		progress = progress.LimitRollback(v.Code(), doc.Channel)
	}
	return &State{Channel: doc.Channel, Record: rec, Progress: progress}, nil
}

// KeepRunning starts the runner, unless it runs already. It returns an error instead if the
// installation does not allow the plan of the release.
func (s *Session) KeepRunning(rec *record.Record) error {
	if err := s.executor.Check(rec); err != nil {
		return err
	}
	if s.ended != nil {
		select {
		case <-s.ended:
		default:
			return nil
		}
	}
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan struct{})
	s.stop, s.ended = stop, ended
	go func() {
		defer close(ended)
		defer stop()
		if _, err := s.Runner.Run(ctx, rec.Channel); err != nil && ctx.Err() == nil {
			s.log.Info("the runner has stopped; it starts again if a release is in progress", "reason", err)
		}
	}()
	return nil
}

// Close stops the runner and waits until it has returned.
func (s *Session) Close() {
	if s.ended != nil {
		s.stop()
		<-s.ended
	}
}

// Deployment is the request of the runner to give a drained colour other code.
type Deployment struct {
	Color sdk.Color
	Code  decision.Code
}

// WithDeployment calls f with the deployment that is in progress, or with nil. The deployment does
// not end while f runs. So after an abort, which waits for that end, f deploys nothing.
func (s *Session) WithDeployment(f func(*Deployment) error) error {
	d := &s.executor.deployment
	d.mu.Lock()
	defer d.mu.Unlock()
	return f(d.current)
}

type lockedDeployment struct {
	mu      sync.Mutex
	current *Deployment
}

func (l *lockedDeployment) set(d *Deployment) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.current = d
}

// Reports returns the reports that concern the channel, so that an unreadable service of another channel
// blocks nothing. The channel need not exist yet. Each instance of a guard has a report, with its IP address as the host.
func (s *Session) Reports(ctx context.Context, state *State) ([]sdk.Report, error) {
	reports, err := s.Store.ChannelReports(ctx, cmp.Or(state.Channel, &sdk.Channel{State: sdk.Idle}))
	return replaceGuards(reports), err
}

// ReportsByService reads only the reports of the services. After an error, the result may be incomplete.
func (s *Session) ReportsByService(ctx context.Context, services []string) (map[string][]*sdk.Report, error) {
	found := map[string][]*sdk.Report{}
	if len(services) == 0 {
		return found, nil
	}
	isWanted := func(service string) bool { return slices.Contains(services, service) }
	reports, err := s.backend.Agents(reportread.WithSelection(ctx, isWanted))
	for i := range reports {
		if id := &reports[i].Identity; id.Lane == "" && isWanted(id.Service) {
			found[id.Service] = append(found[id.Service], &reports[i])
		}
	}
	return found, reportread.Filter(err, isWanted)
}
