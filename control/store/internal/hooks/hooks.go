// Package hooks calls the hooks of a store after a publish, and records in the backend which shares
// they have applied.
package hooks

import (
	"context"
	"errors"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/store/internal/model"
	"github.com/bluegreen-go/bluegreen/control/store/internal/settings"
	"github.com/bluegreen-go/bluegreen/internal/iolock"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// State is the state that all runners of a store share. Create one with [NewState].
type State struct {
	mu          iolock.Lock                // locked while hooks run; guards applied
	lastApplied map[string]model.Published // by channel: the last publish for which all hooks have succeeded
}

// NewState returns the state of a store in which no hook has run.
func NewState() *State { return &State{lastApplied: map[string]model.Published{}} }

// Runner calls the hooks of a store. Its methods are safe for concurrent use.
type Runner struct {
	Documents documents.Client
	Settings  *settings.Settings
	State     *State
}

// AfterPublish makes the proxy follow a publish: by the store's hooks, or else by those of another
// process. It does not wait for another process after a publish that keeps state, shares and stages.
func (s Runner) AfterPublish(ctx context.Context, p model.Published, hasChanged bool) {
	if len(s.Settings.Hooks) == 0 {
		if hasChanged {
			s.awaitHookOfOtherProcess(ctx, p)
		}
		return
	}
	s.State.mu.Lock()
	defer s.State.mu.Unlock()
	if p.Revision < s.State.lastApplied[p.Channel].Revision {
		return // Sync has set a newer split
	}
	for _, err := range s.callAllHooks(ctx, p) {
		s.Settings.Warn(p.Channel, textHookFailed.New(p.Revision, err))
	}
}

// callAllHooks calls all hooks, and records the split if they have succeeded. The caller must lock
// State.mu.
func (s Runner) callAllHooks(ctx context.Context, p model.Published) (errs []error) {
	for _, h := range s.Settings.Hooks {
		if err := callWithRecover(ctx, h, p); err != nil {
			errs = append(errs, err)
		}
	}
	if len(errs) > 0 || len(s.Settings.Hooks) == 0 {
		delete(s.State.lastApplied, p.Channel)
		return errs
	}
	s.State.lastApplied[p.Channel] = p
	if err := s.saveRecord(ctx, p); err != nil {
		s.Settings.Warn(p.Channel, textResultUnwritten.New(err))
	}
	return nil
}

// newPublishedEvent returns the event of a past publish.
func newPublishedEvent(ch *sdk.Channel) model.Published {
	return model.Published{Channel: ch.Name, Revision: ch.Revision, Step: "hook", State: ch.State, Share: ch.Share, Stage: ch.Stage, Drained: ch.DrainedColor()}
}

// callWithRecover calls a hook with its timeout, and returns a panic as an error.
func callWithRecover(ctx context.Context, h settings.Hook, p model.Published) (err error) {
	ctx, cancel := context.WithTimeout(ctx, h.Timeout)
	defer cancel()
	defer func() {
		if x := recover(); x != nil {
			err = textPanic.NewError(x)
		}
	}()
	return h.Call(ctx, p)
}

// Sync calls the hooks with the document that load returns, unless they have applied its shares
// already. No hook runs between the load and these calls. store.Store.SyncHooks has the details.
func (s Runner) Sync(ctx context.Context, load func() (model.Doc, error)) (model.Doc, error) {
	if err := s.State.mu.LockContext(ctx); err != nil {
		return model.Doc{}, err
	}
	defer s.State.mu.Unlock()
	doc, err := load()
	if err != nil {
		return doc, err
	}
	p, last := newPublishedEvent(doc.Channel), s.State.lastApplied[doc.Name]
	isSame := p.State == last.State && p.Share == last.Share && p.Stage == last.Stage && p.Drained == last.Drained
	if p.Revision < last.Revision || isSame && !errors.Is(s.checkRecord(ctx, p), ErrProxyOutdated) {
		return doc, nil
	}
	return doc, errors.Join(s.callAllHooks(ctx, p)...)
}
