package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// errConfigEdited stops a release like a failed gate. So the edit reaches all traffic, if an abort is possible.
var errConfigEdited = errors.New("was edited during the release")

func (r *Record) newEditError(name appconfig.Name) error {
	return fmt.Errorf("document %s %w; the edit is kept: run \"bluegreen rollback %s\" to give it to both colours, then release a file that includes it", name, errConfigEdited, r.Channel)
}

// configWrite is a content that a release pins, and writes over the original at its end.
type configWrite struct {
	ConfigChange

	content, original string
}

// findConfigWrites returns the documents that need a copy for the code. An edited original is an error
// for the new code. The old code uses the edited original.
func (r *Runner) findConfigWrites(ctx context.Context, rec *Record, code Code) (writes []configWrite, err error) {
	configs := r.store.Configs(rec.Channel)
	for _, c := range rec.Facts.Config {
		from, to := c.hashesFor(code)
		if from == "" {
			continue
		}
		w := configWrite{ConfigChange: c}
		if w.original, err = configs.Load(ctx, c.Name); err != nil {
			return nil, err
		}
		if hash := appconfig.Hash(w.original); hash != from && hash != to {
			if code == NewCode {
				return nil, rec.newEditError(c.Name)
			}
			continue
		}
		if w.content, err = configs.Copy(ctx, c.version(to)); err != nil {
			return nil, err
		}
		writes = append(writes, w)
	}
	return writes, nil
}

// publishOriginals gives the originals the content for the code, by compare-and-set. It blocks until the
// processes of the colours have read them.
func (r *Runner) publishOriginals(ctx context.Context, rec *Record, code Code, colors ...sdk.Color) error {
	writes, err := r.findConfigWrites(ctx, rec, code)
	if err != nil || len(writes) == 0 {
		return err
	}
	if err := r.checkUpToDate(ctx, rec); err != nil {
		return err
	}
	configs := r.fencedStore(rec).Configs(rec.Channel)
	var replaced []appconfig.Version
	for _, w := range writes {
		if w.original != w.content {
			if err := configs.Replace(ctx, w.Name, w.Type, w.content, w.original); err != nil {
				return err
			}
		}
		from, _ := w.hashesFor(code)
		replaced = append(replaced, w.version(from))
	}
	return configs.AwaitOriginals(ctx, replaced, colors...)
}

// editCheckInterval is the time between two reads of the originals.
const editCheckInterval = time.Second

// withEditChecks returns a function that calls f. If an original is edited while the release moves
// forward, it cancels f and returns [errConfigEdited].
func (r *Runner) withEditChecks(f func(context.Context, *Record) error) func(context.Context, *Record) error {
	return func(ctx context.Context, rec *Record) error {
		_, refusal := rec.machine.Next(rec.State, GateBad)
		if !rec.hasConfig() || refusal != nil || rec.State.Back || rec.Step().Kind == plan.Finish { // the last step compares by itself
			return f(ctx, rec)
		}
		ctx, cancel := context.WithCancelCause(ctx)
		var checker sync.WaitGroup
		checker.Go(func() {
			for ok := true; ok; ok = sleep(ctx, editCheckInterval) == nil {
				for _, c := range rec.changedConfig() {
					if content, err := r.store.Configs(rec.Channel).Load(ctx, c.Name); err == nil && c.isEdit(content) {
						cancel(rec.newEditError(c.Name))
					}
				}
			}
		})
		err := f(ctx, rec)
		cancel(nil)
		checker.Wait()
		if cause := context.Cause(ctx); errors.Is(cause, errConfigEdited) {
			return cause
		}
		return err
	}
}

// isEdit reports whether the content of an original is neither the old one nor a write of the release.
func (c ConfigChange) isEdit(content string) bool {
	hash := appconfig.Hash(content)
	return hash != c.Before && hash != c.Reverts
}

// markOriginalsWritten sets [ConfigChange.Reverts] if the present step writes the new content. Every input that
// leaves this step backwards must call it.
func (r *Record) markOriginalsWritten() {
	if r.State.Back || r.State.IsRollback() || r.Step().Kind != plan.Finish {
		return
	}
	r.Facts.Config = slices.Clone(r.Facts.Config)
	for i := range r.Facts.Config {
		r.Facts.Config[i].Reverts = r.Facts.Config[i].After
	}
}

// prepareConfigRollback records which originals a rollback replaces. Unless forced, it refuses to
// replace an edit from after the release.
func (r *Runner) prepareConfigRollback(ctx context.Context, rec *Record) error {
	if rec.markOriginalsWritten(); rec.State.Status != Completed {
		return nil
	}
	configs := r.store.Configs(rec.Channel)
	for i, c := range rec.Facts.Config {
		if c.After == "" {
			continue
		}
		content, err := configs.Load(ctx, c.Name)
		if err != nil {
			return err
		}
		if c.isEdit(content) {
			if !configs.IsForced() {
				return fmt.Errorf("%s: %w: document %s was edited after release %s; \"bluegreen rollback %s --force\" discards the edit", Rollback, ErrIllegal, c.Name, rec.Release(), rec.Channel)
			}
			rec.Facts.Config[i].Reverts = appconfig.Hash(content)
		}
		if _, err := configs.Copy(ctx, c.version(c.Before)); err != nil { // before a colour loses its traffic
			return err
		}
	}
	return nil
}

// describeConfig returns the data IDs of the documents that the release changes.
func (r *Record) describeConfig() string {
	var ids []string
	for _, c := range r.changedConfig() {
		ids = append(ids, c.DataID)
	}
	return strings.Join(ids, ", ")
}

// withConfigNames adds the changed documents to a finding about the new code.
func (r *Record) withConfigNames(why string) string {
	if names := r.describeConfig(); names != "" && r.Code.Of(r.First()).Runs == NewCode {
		return "with the new content of " + names + ": " + why
	}
	return why
}
