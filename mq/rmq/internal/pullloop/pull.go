package pullloop

import (
	"errors"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/internal/rocketmq/remoting"
)

const (
	// slowHandler is how long the next pull waits for running handlers.
	slowHandler = 100 * time.Millisecond
	// maxSpan is how many messages a queue may advance beyond a running handler, as in the client.
	// A crash repeats them.
	maxSpan = 2000
)

// round pulls once and handles the messages. Normally the pull also commits the messages of the
// previous round. While handlers of earlier rounds still run, pulls do not wait at the broker and
// commits are separate requests: a pull that the broker processes late must not undo a newer commit.
func (x *line) round() error {
	r := remoting.PullRequest{Group: x.config.Group, Queue: x.queue, Subscription: x.subscription()}
	x.mu.Lock()
	running, done, isKnown, doubted := x.running, x.progress.done(), x.progress.committed != unknown, x.lease.doubted
	r.Offset, r.Most = x.progress.next, x.config.Batch-running
	x.mu.Unlock()
	if running > 0 || !isKnown {
		if err := x.commit(x.hard); err != nil {
			return err
		}
	}
	switch {
	case running == 0:
		r.Wait, r.Commit = x.config.Times.Wait, done
	case r.Most <= 0 || r.Offset-done >= maxSpan:
		x.awaitRunning(running / 2)
		return nil
	}
	p, err := x.cluster.Pull(x.ctx, r)
	switch {
	case x.ctx.Err() != nil:
		return nil // finish commits
	case r.Subscription.Text != x.sub.wire.Text && remoting.IsRefusal(err):
		x.filter = filter{retry: time.Now().Add(x.config.Times.Again)}
		return nil
	case err != nil:
		return errors.Join(err, x.commit(x.hard))
	case r.Commit > 0:
		x.noteCommit(r.Commit, doubted)
	}
	if err := x.accept(p); err != nil {
		return err
	}
	if p.Next == r.Offset {
		running = 0 // the queue is empty, so pause while any handler runs
	}
	if x.awaitRunning(running); x.config.Interval > 0 {
		return x.commit(x.hard) // before the pause
	}
	return nil
}

// accept begins the messages of a pull and moves on to the next offset.
func (x *line) accept(p remoting.Pulled) error {
	switch p.Code {
	case remoting.CodeSuccess:
		msgs, err := Decode(p.Body)
		if err != nil {
			return err
		}
		x.work(msgs, p)
	case remoting.CodePullOffsetMoved:
		x.config.Log.Warn("bluegreen: messages of a queue are not there any more; going on where there are some",
			"group", x.config.Group, "queue", x.String(), "offset", x.next(), "next", p.Next)
		x.awaitIdle() // the offsets of running handlers may occur again
		x.mu.Lock()
		x.progress.reset(p.Next)
		x.mu.Unlock()
	default:
		if p.Next == x.next() && p.Code == remoting.CodePullRetry {
			pause.For(x.ctx, lockPause)
		}
		x.skip(p.Next)
	}
	return nil
}

// filter is the state of [Config.Filter] at the broker of a queue.
type filter struct {
	accepted string    // last expression that the broker has accepted
	retry    time.Time // no expression is tried before this time
}

// subscription returns the selector for the next pull. It asks the broker before it uses a new
// expression, because a pull with an invalid expression returns all messages without an error.
func (x *line) subscription() remoting.Subscription {
	s := x.sub.wire
	if x.config.Filter == nil || time.Now().Before(x.filter.retry) {
		return s
	}
	expression := x.config.Filter(x.queue.Topic)
	if expression == "" {
		return s
	}
	if expression != x.filter.accepted {
		err := x.cluster.CheckSQL(x.ctx, []remoting.Broker{x.broker(x.queue.Broker)}, x.config.Group, x.queue.Topic, expression)
		if err != nil {
			wait := x.config.Times.Again
			if remoting.IsRefusal(err) {
				wait = x.config.Times.Filter
				x.config.Unfiltered(err)
			}
			x.filter = filter{retry: time.Now().Add(wait)}
			return s
		}
		x.filter.accepted = expression
	}
	s.Kind, s.Text = "SQL92", expression
	return s
}
