package store

import (
	"context"
	"slices"
	"time"
)

// Option configures a [Store].
type Option interface{ apply(*settings) }

type optionFunc func(*settings)

func (f optionFunc) apply(c *settings) { f(c) }

// WithAuthor sets the author of the published documents. The default is user@host.
func WithAuthor(name string) Option {
	return optionFunc(func(c *settings) { c.Author = name })
}

// WithNote adds the reason for the change to documents and history.
func WithNote(note string) Option { return optionFunc(func(c *settings) { c.Note = note }) }

// WithPoll sets the longest interval between two reads of the process reports during a wait. The
// default is 500 ms. A wait begins with shorter intervals.
func WithPoll(d time.Duration) Option {
	return optionFunc(func(c *settings) { c.PollInterval = d })
}

// WithClientTimeout sets the longest time that a caller waits for a response. The default is the
// longest timeout that processes report, between 3 s and 20 s. The store waits for this time plus 1 s
// between the two drain checks of a close, and after an activation.
func WithClientTimeout(d time.Duration) Option { return WithSettle(d + time.Second) }

// WithSettle sets the whole wait that [WithClientTimeout] derives from the client timeout.
func WithSettle(d time.Duration) Option {
	return optionFunc(func(c *settings) { c.TransitTime, c.IsTransitTimeSet = d, true })
}

// WithQuiet sets how long no work may start on a colour that is out before the colour is
// certified. Add the poll interval of callers without the SDK. Without this option, the time is
// 10 s if there may be callers that do not report; otherwise one new round of reports is enough.
func WithQuiet(d time.Duration) Option {
	return optionFunc(func(c *settings) { c.QuietTime, c.IsQuietTimeSet = d, true })
}

// WithLinger sets how long a colour with share 0 continues to consume, so that messages that are
// still on their way reach it. The default is 0.
func WithLinger(d time.Duration) Option {
	return optionFunc(func(c *settings) { c.ConsumeGracePeriod = d })
}

// WithAbortLimit sets the time until the deadline of an abort or an emergency stop. The default is
// 30 s.
func WithAbortLimit(d time.Duration) Option {
	return optionFunc(func(c *settings) { c.AbortLimit = d })
}

// WithRetryTimeout sets how long the store retries a read or a publish when the backend does not
// respond. The default is 30 s. A cluster that elects a leader, or a client that switches to
// another server, is available again within seconds. The store does not retry if the backend has
// never responded to it, or if the backend refuses the request.
func WithRetryTimeout(d time.Duration) Option {
	return optionFunc(func(c *settings) { c.RetryTimeout = d })
}

// WithTimeout limits each wait. The default is 2 minutes. An outage of the backend does not count,
// up to the limit of [WithRetryTimeout], and neither do the 45 s after it in which processes
// reconnect.
func WithTimeout(d time.Duration) Option {
	return optionFunc(func(c *settings) { c.Timeout = d })
}

// WithForce lets an operation continue after a wait that has exceeded its limit. The [Passed]
// event and the certificate list the ignored blockers, and the certificate does not say that the
// colour is drained.
func WithForce(on bool) Option { return optionFunc(func(c *settings) { c.Force = on }) }

// IsForced reports whether the store has the option [WithForce].
func (s *Store) IsForced() bool { return s.settings.Force }

// WithMixedVersions lets a release continue and finish while the processes of a service report
// different versions. After the next publish, processes of any version get calls.
func WithMixedVersions(on bool) Option {
	return optionFunc(func(c *settings) { c.AllowMixedVersions = on })
}

// WithNeutral lets a release continue although processes of the channel have no colour. Such
// processes get calls where no process with a colour is live, and are never drained.
func WithNeutral(on bool) Option {
	return optionFunc(func(c *settings) { c.AllowNeutral = on })
}

// AllowsNeutral reports whether the store has [WithNeutral].
func (s *Store) AllowsNeutral() bool { return s.settings.AllowNeutral }

// WithChangingServices names the services that a release adds or removes. A colour may have no
// process of them. [Store.Activate] puts them into the channel, and [Store.Finish] removes those that
// neither colour has.
func WithChangingServices(services ...string) Option {
	return optionFunc(func(c *settings) { c.AddedOrRemovedServices = services })
}

// WithReplicas sets the least number of processes of each colour that is in, by "service" or
// "service/colour". The default is 1. For a deployment, the default is the number of processes
// that the colour had when it was certified.
func WithReplicas(n map[string]int) Option {
	return optionFunc(func(c *settings) { c.Replicas = n })
}

// WithDead declares processes dead by their boot ids. Operations do not wait for them.
func WithDead(boots ...string) Option {
	return optionFunc(func(c *settings) {
		dead := map[string]bool{}
		for b := range c.DeadBootIDs {
			dead[b] = true
		}
		for _, b := range boots {
			dead[b] = true
		}
		c.DeadBootIDs = dead
	})
}

// WithInventory sets a function that asks the orchestrator. A wait calls it when its last answer is
// 5 s old, and after a process has disappeared. So the store follows an autoscaler during a release.
// An error blocks the wait until the function answers again. [WithReplicas] has priority.
func WithInventory(ask func(context.Context) (Inventory, error)) Option {
	source := newInventorySource(ask)
	return optionFunc(func(c *settings) { c.Inventory = source })
}

// WithRegistry makes releases compare the registry with the process reports. A colour does not
// leave and is not certified while it has enabled instances without a process that reports. list
// returns the enabled instances by service.
//
// The comparison counts hosts, not instances, because one process may register several instances.
// If two processes of a service run on one host and only one of them reports, the comparison does
// not find the other one.
func WithRegistry(list func(ctx context.Context, services []string) (map[string][]Instance, error)) Option {
	return optionFunc(func(c *settings) { c.ListInstances = list })
}

// WithPlainConsumers makes certificates name the consumers without the SDK that run on a host of
// the colour. No drain stops them. list returns the client IDs of all such consumers by consumer
// group; an ID begins with the host and "@". If some brokers fail, list returns the consumers of the
// others together with the error.
func WithPlainConsumers(list func(ctx context.Context) (map[string][]string, error)) Option {
	return optionFunc(func(c *settings) { c.ListConsumersWithoutSDK = list })
}

// WithObserver adds a function that receives each event. The goroutine that runs the operation
// calls it.
func WithObserver(f func(Event)) Option {
	return optionFunc(func(c *settings) {
		c.Observers = append(slices.Clip(c.Observers), f)
	})
}

// WithProgress makes operations emit a [Progress] event at this interval while they wait. By
// default, they emit only events about changes.
func WithProgress(every time.Duration) Option {
	return optionFunc(func(c *settings) { c.ProgressInterval = every })
}

// WithFence sets the fence of a store that a release runner uses. Such a store publishes a
// channel's document only if the fence in the document is not higher, and writes its own fence
// into the document. A store without a fence always publishes and raises the fence, so that a
// runner cannot overwrite the change of an operator who intervenes.
func WithFence(fence int64) Option { return optionFunc(func(c *settings) { c.Fence = fence }) }

// WithDecidedOn sets the revision of the channel on which the operator has based the decision. An
// operation does not begin if the channel has another revision by then. The error wraps
// sdk.ErrConflict and names the author of the newer revision.
func WithDecidedOn(revision int64) Option {
	return optionFunc(func(c *settings) { c.ExpectedRevision = revision })
}

// WithCourse makes all operations follow the course, and write it into the rules. It is for the
// runner of a release. Other stores follow the course in the rules.
func WithCourse(c Course) Option { return optionFunc(func(s *settings) { s.Course = &c }) }
