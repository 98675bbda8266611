// Package startoffset makes a new base group begin at the start of its process. A broker lets such a group begin at
// the end of each queue when its first member joins. A process of a drained colour joins long after its start, and
// would miss the messages in between.
package startoffset

import (
	"context"
	"errors"
	"maps"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// readBackoff spaces the attempts to read the ends of a topic's queues.
var readBackoff = backoff.Policy{First: time.Second, Max: time.Minute}

// Pins contains the ends of the queues in which a base group had no offset when the process subscribed. It keeps
// offsets, because a search by time depends on the broker's clock, and proxies do not serve it. Its methods may be
// called concurrently.
type Pins struct {
	cluster *remoting.Cluster
	group   string
	readers sync.WaitGroup

	mu      sync.Mutex
	ends    map[remoting.Queue]int64
	cancels []context.CancelFunc // of the readers
}

// New returns the empty pins of a base group.
func New(cluster *remoting.Cluster, group string) *Pins {
	return &Pins{cluster: cluster, group: group, ends: map[remoting.Queue]int64{}}
}

// Pin reads the ends of the topics' queues in the background. It retries until it succeeds or [Pins.Forget] is
// called. A queue keeps its first pin. A missing topic gets none: package latetopic gives its start.
func (p *Pins) Pin(topics ...string) {
	ctx, cancel := context.WithCancel(context.Background())
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cancels = append(p.cancels, cancel)
	for _, topic := range topics {
		p.readers.Go(func() {
			for delays := readBackoff.Start(); p.pinTopic(ctx, topic) != nil; {
				if !pause.For(ctx, delays.Next()) {
					return
				}
			}
		})
	}
}

func (p *Pins) pinTopic(ctx context.Context, topic string) error {
	route, err := p.cluster.Route(ctx, topic)
	if errors.Is(err, remoting.ErrNoTopic) {
		return nil
	} else if err != nil {
		return err
	}
	errs := make([]error, len(route.Queues))
	var all sync.WaitGroup
	for i, q := range route.Queues {
		all.Go(func() { errs[i] = p.pinQueue(ctx, q) }) // a broker that is down must not delay the others
	}
	all.Wait()
	return errors.Join(errs...)
}

func (p *Pins) pinQueue(ctx context.Context, q remoting.Queue) error {
	if _, isStored, _ := p.cluster.QueryOffset(ctx, p.group, q); isStored { // a broker may refuse a group that it lacks
		return nil
	}
	end, err := p.cluster.MaxOffset(ctx, q)
	p.mu.Lock()
	defer p.mu.Unlock()
	if _, isPinned := p.ends[q]; err == nil && !isPinned && ctx.Err() == nil {
		p.ends[q] = end
	}
	return err
}

// Commit stores the pins of the selected queues as the offsets of the group. It skips a queue for which the broker
// has a start offset by now.
func (p *Pins) Commit(ctx context.Context, isSelected func(remoting.Queue) bool) error {
	p.mu.Lock()
	ends := maps.Clone(p.ends)
	p.mu.Unlock()
	var errs []error
	for q, end := range ends {
		if !isSelected(q) {
			continue
		}
		_, isStored, err := p.cluster.StartOffset(ctx, p.group, q)
		if err == nil && !isStored {
			err = p.cluster.CommitOffset(ctx, p.group, q, end)
		}
		if err != nil {
			errs = append(errs, textAboutQueue.NewError(q.ID, q.Topic, q.Broker, err))
		}
	}
	return errors.Join(errs...)
}

// Forget ends the reads and drops all pins. Call it when the process has joined the group. A group whose offsets
// are deleted weeks later must not return to the start of the process.
func (p *Pins) Forget() {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, cancel := range p.cancels {
		cancel()
	}
	p.cancels = nil
	clear(p.ends)
}

// Close calls Forget and waits until the reads have ended.
func (p *Pins) Close() {
	p.Forget()
	p.readers.Wait()
}
