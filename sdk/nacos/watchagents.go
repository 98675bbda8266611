package nacos

import (
	"context"
	"errors"
	"reflect"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/nacos/attempt"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/internal/wait/wake"
	"github.com/bluegreen-go/bluegreen/sdk"
)

const (
	agentPollInterval = 2 * time.Second        // detects new services and lost pushes
	minAgentQueryGap  = 100 * time.Millisecond // minimum time between two queries
)

// WatchAgents calls changed with the result of [Nacos.Agents], first immediately and then after
// each change. It blocks until ctx ends and returns the cause. Changes within 100 ms are combined
// into one call. changed runs in the goroutine of the caller. While the server does not answer,
// changed is not called. Processes with unreadable reports are omitted and logged.
func (n *Nacos) WatchAgents(ctx context.Context, changed func([]sdk.Report)) error {
	return n.watchAgents(ctx, agentPollInterval, changed)
}

func (n *Nacos) watchAgents(ctx context.Context, poll time.Duration, changed func([]sdk.Report)) error {
	r, err := n.connectReader(ctx)
	if err != nil {
		return err
	}
	w := &agentWatch{nacos: n, reader: r, wake: wake.NewSignal(), unsubscribeByService: map[string]func(){}}
	defer w.unsubscribeAll()
	tick := time.NewTicker(poll)
	defer tick.Stop()
	for {
		w.refresh(ctx, changed)
		if !pause.For(ctx, minAgentQueryGap) {
			return context.Cause(ctx)
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-w.wake:
		case <-tick.C:
		}
	}
}

// connectReader waits until the client has been created. It retries after errors, unless the
// connection is closed.
func (n *Nacos) connectReader(ctx context.Context) (*naming.Client, error) {
	for isFirst := true; ; isFirst = false {
		r, err := n.reportReader.Get(ctx)
		if err == nil {
			return r, nil
		}
		if errors.Is(err, ErrClosed) || !pause.For(ctx, agentPollInterval) {
			return nil, textWatchFailed.NewError(err)
		}
		if isFirst {
			n.cfg.Logger.Warn("bluegreen: cannot read the process reports", "error", err)
		}
	}
}

// agentWatch is the state of one call of WatchAgents. Pushes only trigger a new query, because
// nacos-sdk-go can lose and merge them.
type agentWatch struct {
	nacos                *Nacos
	reader               *naming.Client
	wake                 wake.Signal
	unsubscribeByService map[string]func() // service → function that ends the subscription
	hasDelivered         bool
	lastReports          []sdk.Report
	lastError            string
}

func (w *agentWatch) refresh(ctx context.Context, changed func([]sdk.Report)) {
	v, err := w.nacos.queryServices(ctx, w.reader)
	if ctx.Err() != nil {
		return
	}
	if err != nil {
		w.logErrorOnce(err)
		return
	}
	w.logErrorOnce(v.decodeErr)
	for _, name := range v.services {
		if w.unsubscribeByService[name] == nil {
			w.subscribe(ctx, name)
		}
	}
	if w.hasDelivered && reflect.DeepEqual(w.lastReports, v.reports) {
		return
	}
	w.hasDelivered, w.lastReports = true, v.reports
	changed(append([]sdk.Report(nil), v.reports...))
}

// logErrorOnce logs an error once.
func (w *agentWatch) logErrorOnce(err error) {
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != w.lastError && text != "" {
		w.nacos.cfg.Logger.Warn("bluegreen: cannot read the process reports", "error", err)
	}
	w.lastError = text
}

// subscribe triggers a query after each push for the service. If it fails, the next query tries
// again; until then, only polling detects changes.
func (w *agentWatch) subscribe(ctx context.Context, name string) {
	end, err := attempt.Run(ctx, func() (func(), error) {
		return w.reader.Follow(w.nacos.cfg.Group, name, func() {
			w.wake.Notify()
		})
	})
	if err == nil {
		w.unsubscribeByService[name] = end
	}
}

// unsubscribeTimeout is how long the end of a watch waits for the server.
const unsubscribeTimeout = time.Second

func (w *agentWatch) unsubscribeAll() {
	ctx, cancel := context.WithTimeout(context.Background(), unsubscribeTimeout)
	defer cancel()
	_, _ = attempt.Run(ctx, func() (struct{}, error) {
		for _, end := range w.unsubscribeByService {
			end()
		}
		return struct{}{}, nil
	})
}
