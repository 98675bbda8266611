// Package process lists what exists once in a process with the SDK. sdk.Client.Process returns the [State].
//
// Each service links this package, so it imports only light packages. A part that needs a library, net/http or package
// sdk gets a [Slot].
package process

import (
	"context"
	"log/slog"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/process/background"
	"github.com/bluegreen-go/bluegreen/internal/process/readiness"
	"github.com/bluegreen-go/bluegreen/internal/process/stopphase"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/internal/request/lostcolor"
	"github.com/bluegreen-go/bluegreen/internal/rules/kept"
	"github.com/bluegreen-go/bluegreen/internal/rules/listdemand"
)

// State has the parts that all adapters of a process share, even if an adapter is set up several times. The methods of
// State and of its parts may be called concurrently.
type State struct {
	// The start and the stop.
	Mode       Mode // set by bluegreen.Start, before an adapter gets the client
	Readiness  *readiness.Checks
	Background *background.Group // work that continues after its request
	JobRuns    *stopphase.Runs

	// The rules.
	SavedDocuments *kept.Documents
	ListDemand     *listdemand.Demand

	// The results of requests.
	Outcomes   *outcome.Recorder
	LostColors *lostcolor.Breaker

	// The parts that several adapters use. Each comment names the function that returns the part.
	Census         Slot // census.Of
	Directory      Slot // directory.Of
	JobCoordinator Slot // Shared in job/nacos
	LostContexts   Slot // lostcontext.Of
	Meters         Slot // meters.Of
	Progress       Slot // progress.Of

	// The private parts of adapters. Each comment names the package.
	Config        Slot // bgconfig
	Cron          Slot // job/cron
	GRPC          Slot // bggrpc
	JobDeadline   Slot // job
	MessageGroups Slot // mq
	Presence      Slot // registry
	RocketMQ      Slot // mq/rmq
	RocketMQ5     Slot // mq/rmq5
	Tracing       Slot // tracing
	Workers       Slot // worker

	log      *slog.Logger
	failure  context.Context
	fail     context.CancelCauseFunc
	failOnce sync.Once
}

// Mode says how bluegreen.Start has started an App. The zero value is a service whose rules are in Nacos.
type Mode struct {
	// IsLocal means that the App runs without any server. Its adapters leave Nacos and dubbo-go alone.
	IsLocal bool
	// IgnoresEnvironment means that no variable of the SDK applies to the App.
	IgnoresEnvironment bool
	// HasOwnSource means that the rules come from bluegreen.WithSource.
	HasOwnSource bool
}

// NewState returns the state of a process that starts.
func NewState(log *slog.Logger) *State {
	s := &State{
		Readiness: new(readiness.Checks), Background: background.NewGroup(), JobRuns: new(stopphase.Runs),
		SavedDocuments: new(kept.Documents), ListDemand: new(listdemand.Demand),
		Outcomes: new(outcome.Recorder), LostColors: new(lostcolor.Breaker), log: log,
	}
	s.failure, s.fail = context.WithCancelCause(context.Background())
	return s
}

// Logger returns the logger of the client.
func (s *State) Logger() *slog.Logger { return s.log }

// Fail ends the process with a cause: the client's Run stops the process in the usual order, and returns the cause.
// Only the first call has an effect. It logs the cause first, because a framework may exit before the program can print
// the error.
func (s *State) Fail(cause error) {
	s.failOnce.Do(func() {
		s.log.Error("bluegreen: this process cannot run, and must end", "error", cause)
		s.fail(cause)
	})
}

// Failure returns a context that [State.Fail] cancels with its cause.
func (s *State) Failure() context.Context { return s.failure }
