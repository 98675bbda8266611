package session

import (
	"context"
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// Client connects one command to the store.
type Client struct {
	*Globals

	WaitFlags WaitFlags
	// IsDryRun keeps all writes in memory, and prints them.
	IsDryRun bool
	// OnlyUrgentEvents prints only the events that an operator must know about at once.
	OnlyUrgentEvents bool
	// ProgressInterval is the time between two messages of a wait that continues; 0: only messages
	// about changes.
	ProgressInterval time.Duration
	// Activity is set by WithStore, unless ProgressInterval is set.
	Activity *printer.Activity

	hasNamedLocation bool                // see [Client.WarnIfNoProcess]
	channel          string              // the command's channel; "": none, or several
	servicesByFlag   map[string][]string // services that must belong to the channel
}

// ForStage returns a copy of the client that uses the Nacos from the stage of a plan.
func (c *Client) ForStage(stage plan.Nacos) *Client {
	client, globals := *c, *c.Globals
	client.Globals, globals.Nacos = &globals, c.Nacos.ForStage(stage)
	return &client
}

// WithStore connects to Nacos, calls f with a store, and disconnects.
func (c *Client) WithStore(ctx context.Context, f func(s *store.Store, conn *connect.Connection) error) error {
	opts, err := c.WaitFlags.storeOptions(ctx, c.hookTimeout, c.Out.Stderr)
	if err != nil {
		return err
	}
	target, err := c.Nacos.Target()
	if err != nil {
		return err
	}
	if c.ProgressInterval == 0 { // otherwise the store reports its waits
		c.Activity = c.Out.StartActivity(waitingForNacos+describeAddress(target), c.OnlyUrgentEvents)
		defer c.Activity.Stop()
	}
	conn, err := c.Connect(ctx, target)
	if err != nil {
		return err
	}
	c.Activity.SetProbe(func() string { return describeSlowCommand(ctx, conn.Backend, describeAddress(target)) })
	opts = append(opts, store.WithAuthor(c.Author), store.WithNote(c.Note), c.dubboRulesOption(target, conn))
	if conn.InstancesByService != nil {
		opts = append(opts, store.WithRegistry(conn.InstancesByService))
	}
	checkAndCall := func(s *store.Store, conn *connect.Connection) error {
		if err := c.checkServices(ctx, s); err != nil {
			return err
		}
		defer c.Activity.SetDescription("closing the connection to Nacos")
		err := status.ExplainMissing(ctx, s, c.channel, f(s, conn))
		c.warnOfClock(s)
		if errors.Is(err, store.ErrNotFound) {
			c.WarnIfNoProcess(ctx, s)
		}
		return err
	}
	if c.IsDryRun {
		return errors.Join(c.executeDryRun(conn, opts, checkAndCall), connect.Close(conn.Close))
	}
	hook := &publishHook{command: c.OnPublish, timeout: c.hookTimeout, stderr: c.Out.Stderr}
	opts = append(opts, store.WithObserver(c.LogEvent), store.WithProgress(c.ProgressInterval), hook.storeOption())
	s := store.New(conn.Backend, append(opts, connect.ConsumersWithoutSDKOptions()...)...)
	if err = checkAndCall(s, conn); err == nil {
		err = hook.checkProxy(ctx, s)
	}
	return errors.Join(err, connect.Close(conn.Close))
}

// warnOfClock names a large difference between the local clock and the reports that the command has read.
func (c *Client) warnOfClock(s *store.Store) {
	difference, direction := s.ClockDifference(), "ahead of"
	if difference < 0 {
		direction = "behind"
	}
	if difference != 0 {
		c.Out.Logf("warning: the clock of this host seems to be %s %s the clocks of the processes; check its time synchronization\n", difference.Abs(), direction)
	}
}

// ChangeChannel runs an operation that returns a channel, and prints the channel. If a wait has
// failed, it prints the channel as text in addition to the error: the change may be published
// already.
func (c *Client) ChangeChannel(ctx context.Context, f func(s *store.Store) (store.Doc, error)) error {
	return c.WithStore(ctx, func(s *store.Store, _ *connect.Connection) error {
		doc, err := f(s)
		if _, isBlocked := errors.AsType[*store.WaitError](err); err != nil && (!isBlocked || doc.Channel == nil || c.Out.IsStructured()) {
			return err
		}
		if c.Out.IsStructured() {
			return c.Out.Encode(doc.Channel)
		}
		c.Out.Printf("%s\n", printer.ChannelSummary(doc.Channel))
		return err
	})
}

// LogEvent prints an event of a store as progress.
func (c *Client) LogEvent(e store.Event) {
	if !c.OnlyUrgentEvents || isUrgentEvent(e) {
		c.Out.Logf("%v\n", e)
	}
	c.Activity.SetFromEvent(e)
}

// isUrgentEvent reports whether an operator must know about the event before the step ends.
func isUrgentEvent(e store.Event) bool {
	switch e := e.(type) {
	case store.Warned, store.Revoked, store.Compared:
		return true
	case store.Passed:
		return len(e.Forced) > 0
	}
	return false
}

// dubboRulesOption gives the store the rules for Java. A dry run only reads them.
func (c *Client) dubboRulesOption(target connect.Target, conn *connect.Connection) store.Option {
	return store.WithDubboRules(func(namespace string, use func(store.DubboRules) error) error {
		if conn.DubboRules != nil {
			return use(conn.DubboRules)
		}
		return target.RegistryReader().UseDubboRules(namespace, func(rules store.DubboRules) error {
			if c.IsDryRun {
				rules = dryRunDubboRules{rules}
			}
			return use(rules)
		})
	})
}

// dryRunDubboRules discards all changes.
type dryRunDubboRules struct{ store.DubboRules }

func (dryRunDubboRules) Publish(context.Context, string, string, string) error { return nil }
func (dryRunDubboRules) Remove(context.Context, string, string) error          { return nil }
