package session

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/system/shell"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// publishHook runs the command of --on-publish for one store. It is safe for concurrent use.
type publishHook struct {
	command string // may be ""
	timeout time.Duration
	stderr  io.Writer

	hasFailed         atomic.Bool
	publishedChannels sync.Map // the last [ownPublish] by channel, if there is no command
}

// storeOption returns the option that runs the command, or that records the published channels if
// there is no command.
func (h *publishHook) storeOption() store.Option {
	if h.command == "" {
		return store.WithObserver(func(e store.Event) {
			if p, ok := e.(store.Published); ok {
				h.publishedChannels.Store(p.Channel, ownPublish{p.Revision, time.Now()})
			}
		})
	}
	return store.WithHook(h.timeout, func(ctx context.Context, p store.Published) error {
		err := h.run(ctx, p)
		if err != nil && !errors.Is(ctx.Err(), context.Canceled) {
			h.hasFailed.Store(true)
		}
		return err
	})
}

// checkProxy returns [exit.ErrProxyOutdated] if the command has failed, if a proxy does not follow a
// channel that the store has published, or if that cannot be checked.
func (h *publishHook) checkProxy(ctx context.Context, s *store.Store) error {
	if h.hasFailed.Load() {
		return fmt.Errorf("%w: --on-publish failed; retry it with bluegreen hook", exit.ErrProxyOutdated)
	}
	for channel, last := range h.publishedChannels.Range {
		switch err := awaitProxy(ctx, s, channel.(string), last.(ownPublish)); {
		case errors.Is(err, store.ErrProxyOutdated):
			return fmt.Errorf("%w: channel %s: %w", exit.ErrProxyOutdated, channel, err)
		case err == nil, errors.Is(err, store.ErrNotFound): // the command may have deleted the channel
		case ctx.Err() != nil: // an interrupt is the normal end of a command such as panel
		default:
			return fmt.Errorf("%w: cannot check whether a proxy follows: %w", exit.ErrProxyOutdated, err)
		}
	}
	return nil
}

type ownPublish struct {
	revision int64
	at       time.Time
}

// proxyTimeout is how long after a publish the hook of another process may set the proxy.
const proxyTimeout = 10 * time.Second

// awaitProxy returns the result of [store.Store.CheckHooks] as soon as the proxy follows, or after [proxyTimeout]. The
// publish may not have waited for that hook: a second runner of the release has made it, or has interrupted the wait.
func awaitProxy(ctx context.Context, s *store.Store, channel string, last ownPublish) error {
	err := s.CheckHooks(ctx, channel)
	if !errors.Is(err, store.ErrProxyOutdated) {
		return err
	}
	deadline := last.at.Add(proxyTimeout)
	if doc, err := s.Document(ctx, channel); err == nil && doc.Revision > last.revision {
		deadline = time.Now().Add(proxyTimeout)
	}
	for errors.Is(err, store.ErrProxyOutdated) && time.Now().Before(deadline) && pause.For(ctx, hookPollInterval/2) {
		err = s.CheckHooks(ctx, channel)
	}
	return err
}

func (h *publishHook) run(ctx context.Context, p store.Published) error {
	event, err := json.Marshal(p)
	if err != nil {
		return err
	}
	return shell.Command{Line: h.command, Env: publishHookEnv(p), Stdin: event, Stdout: h.stderr, Stderr: h.stderr}.Run(ctx)
}

func publishHookEnv(p store.Published) []string {
	drained := ""
	if p.Drained != sdk.Neutral {
		drained = p.Drained.String()
	}
	return []string{
		"BLUE_GREEN_CHANNEL=" + p.Channel,
		"BLUE_GREEN_REVISION=" + strconv.FormatInt(p.Revision, 10),
		"BLUE_GREEN_STEP=" + p.Step,
		"BLUE_GREEN_STATE=" + string(p.State),
		"BLUE_GREEN_SHARE_BLUE=" + strconv.Itoa(p.Share.Blue),
		"BLUE_GREEN_SHARE_GREEN=" + strconv.Itoa(p.Share.Green),
		"BLUE_GREEN_STAGE_BLUE=" + p.Stage.Blue.String(),
		"BLUE_GREEN_STAGE_GREEN=" + p.Stage.Green.String(),
		"BLUE_GREEN_DRAINED=" + drained,
	}
}

// Pauses of RunHookOnChanges: between two reads of the channel, and after an error.
const (
	hookPollInterval = time.Second
	hookRetryDelay   = 5 * time.Second
)

// RunHookOnChanges runs the command of --on-publish after each change of the channel, until ctx ends.
func RunHookOnChanges(ctx context.Context, out *printer.Printer, s *store.Store, channel string) {
	for wait := hookPollInterval; pause.For(ctx, wait); {
		wait = hookPollInterval
		if _, err := s.SyncHooks(ctx, channel); err != nil && ctx.Err() == nil {
			out.Logf("channel %s: the proxy may have an outdated traffic split; retrying: %v\n", channel, err)
			wait = hookRetryDelay
		}
	}
}
