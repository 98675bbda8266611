package steps

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// editError means that an original was edited, so that the release must not replace it.
type editError struct{ error }

func (e editError) Unwrap() error { return e.error }

// hashesFor returns the hash that the original must get for the code, and the hash that it may replace.
// from is "" if the original stays as it is.
func hashesFor(c record.ConfigChange, code record.Code) (from, to string) {
	if code == record.NewCode {
		return c.Before, c.After
	}
	return c.Reverts, c.Before
}

// prepareConfigActivation keeps the pins in force when a rollback or a replacement gives the release another ID.
func (e *Executor) prepareConfigActivation(ctx context.Context, rec *record.Record, releaseID string) error {
	if !rec.HasConfig() {
		return nil
	}
	configs := e.Fenced(rec).Configs(rec.Channel)
	if rec.Replaces != nil && !rec.State.RestoresSecondColor() { // the originals have the content of the serving colour
		if err := configs.Pin(ctx, rec.First().Other(), appconfig.ColorPins{}); err != nil {
			return err
		}
	}
	return configs.KeepPinsFor(ctx, releaseID)
}

// wayBackConfigTimeout limits the waits of an abort or a rollback that have another way to continue.
// It includes one poll of the pins, which makes up for a lost push.
const wayBackConfigTimeout = 45 * time.Second

// awaitConfigMayBegin blocks until a release with configuration may drain its first colour.
func (e *Executor) awaitConfigMayBegin(ctx context.Context, rec *record.Record) error {
	s := e.Fenced(rec)
	switch {
	case !rec.HasConfig():
		return nil
	case rec.State.RestoresSecondColor(): // the controller may be down, and pods with the new content may not start
		return s.With(store.WithTimeout(wayBackConfigTimeout), store.WithForce(true)).Configs(rec.Channel).AwaitCapacity(ctx)
	}
	if err := e.CheckNoOtherConfigRelease(ctx, rec); err != nil { // two releases may have begun at the same time
		return err
	}
	return s.With(store.WithTimeout(rec.ParsedPlan().Deploy.Timeout)).Configs(rec.Channel).AwaitCapacity(ctx)
}

// CheckNoOtherConfigRelease returns an error if the release of another channel changes one of the documents.
func (e *Executor) CheckNoOtherConfigRelease(ctx context.Context, rec *record.Record) error {
	if !rec.HasConfig() {
		return nil
	}
	ix, err := e.Store.Index(ctx)
	if err != nil {
		return err
	}
	for _, channel := range record.Without(slices.Compact(slices.Sorted(maps.Values(ix.Owners))), []string{rec.Channel}) {
		other, err := e.Load(ctx, channel, nil)
		if err != nil || other.State.Over() {
			continue // the compare-and-set at the end still protects the document
		}
		for _, name := range other.Facts.Config.Changed().Names() {
			if slices.Contains(rec.Facts.Config.Changed().Names(), name) {
				return textDocumentInUse.NewError(name, record.ErrRuns, other.Release(), channel)
			}
		}
	}
	return nil
}

// deployConfig gives the drained colour of the step its content. It blocks until the services that the
// deployment does not restart have applied it.
func (e *Executor) deployConfig(ctx context.Context, rec *record.Record, ch *sdk.Channel) error {
	if !rec.HasConfig() {
		return nil
	}
	color := rec.Step().Color
	if ch.StageOf(color) != sdk.Out {
		return textAtStage.NewError(message.Color(color), ch.StageOf(color), store.ErrNotDrained)
	}
	pins, err := e.findPins(ctx, rec, rec.Code.Of(color).Wants)
	if err != nil {
		return err
	}
	for _, d := range rec.Deployments(ch, color) {
		pins.Restarts = slices.Concat(pins.Restarts, d.Services, d.Remove)
	}
	configs := e.Fenced(rec).With(store.WithTimeout(rec.ParsedPlan().Deploy.Timeout)).Configs(rec.Channel)
	if err := configs.Pin(ctx, color, pins); err != nil {
		return err
	}
	return configs.AwaitApplied(ctx, color, rec.Facts.Config.Names(), nil, func(id sdk.Identity) bool { return !slices.Contains(pins.Restarts, id.Service) })
}

// findPins returns the copies that a colour with the code reads instead of the originals.
func (e *Executor) findPins(ctx context.Context, rec *record.Record, code record.Code) (pins appconfig.ColorPins, err error) {
	writes, err := e.findConfigWrites(ctx, rec, code)
	for _, w := range writes {
		pins.Versions = append(pins.Versions, appconfig.Version{Name: w.Name, Hash: appconfig.Hash(w.content)})
	}
	return pins, err
}

// awaitConfigDeployed blocks until all processes of the step's colour use its content.
func awaitConfigDeployed(ctx context.Context, rec *record.Record, s *store.Store) error {
	if !rec.HasConfig() {
		return nil
	}
	color := rec.Step().Color
	if rec.ParsedPlan().IsConfigOnly() { // a reload may have crashed processes
		want := rec.ExpectedCode(color)
		want.Warm = rec.ParsedPlan().Deploy.Warm
		if _, err := s.WaitDeployed(ctx, rec.Channel, color, want); err != nil {
			return err
		}
	}
	var mustBeRead []appconfig.Name
	if rec.Code.Of(color).Wants == record.NewCode {
		mustBeRead = rec.Facts.Config.Changed().Names()
	}
	return s.Configs(rec.Channel).AwaitApplied(ctx, color, rec.Facts.Config.Names(), mustBeRead, func(sdk.Identity) bool { return true })
}

// revertRedeployedConfig gives the drained second colour the old content back, before an abort opens it.
// The error wraps [ErrIllegal] if a process that would get calls keeps the new content.
func (e *Executor) revertRedeployedConfig(ctx context.Context, rec *record.Record) error {
	if !rec.HasConfig() {
		return nil
	}
	ch, err := e.Rules(ctx, rec.Channel)
	if err != nil {
		return err
	}
	pins, err := e.findPins(ctx, rec, record.OldCode)
	if err != nil {
		return err
	}
	color := rec.First().Other()
	configs := e.Fenced(rec).With(store.WithTimeout(wayBackConfigTimeout)).Configs(rec.Channel)
	if err := configs.Pin(ctx, color, pins); err != nil {
		return err
	}
	err = configs.AwaitApplied(ctx, color, rec.Facts.Config.Names(), nil, func(id sdk.Identity) bool { return ch.IsExpectedVersion(id.Service, color, id.Version) })
	if wait, ok := errors.AsType[*store.WaitError](err); ok && wait.Cause == nil || errors.Is(err, appconfig.ErrNotApplied) {
		return textCannotRestoreConfig.NewError(record.Abort, record.ErrIllegal, message.Color(color), err)
	}
	return err
}

// finish writes the originals and ends the release. Its end also ends the pins. After an emergency stop,
// the release cannot end, so the new content must not reach the remaining readers.
func (e *Executor) finish(ctx context.Context, s *store.Store, rec *record.Record, ch *sdk.Channel) error {
	code := rec.Code.Of(rec.First()).Wants
	for _, color := range sdk.Colors {
		if code == record.NewCode && ch.StageOf(color) < sdk.Consuming {
			return textNoShareAtEnd.NewError(message.Color(color), rec.Channel)
		}
	}
	if err := e.PublishOriginals(ctx, rec, code, sdk.Colors[:]...); err != nil {
		return err
	}
	if _, err := s.Finish(ctx, rec.Channel); err != nil || !rec.HasConfig() {
		return err
	}
	if err := e.CheckUpToDate(ctx, rec); err != nil { // the next release may have stored its copies
		return err
	}
	return s.Configs(rec.Channel).CleanUp(ctx, rec.Facts.Config.Copies())
}

// configWrite is a content that a release pins, and writes over the original at its end.
type configWrite struct {
	record.ConfigChange

	content, original string
}

// findConfigWrites returns the documents that need a copy for the code. An edited original is an error
// for the new code. The old code uses the edited original.
func (e *Executor) findConfigWrites(ctx context.Context, rec *record.Record, code record.Code) (writes []configWrite, err error) {
	configs := e.Store.Configs(rec.Channel)
	for _, c := range rec.Facts.Config {
		from, to := hashesFor(c, code)
		if from == "" {
			continue
		}
		w := configWrite{ConfigChange: c}
		if w.original, err = configs.Load(ctx, c.Name); err != nil {
			return nil, err
		}
		if hash := appconfig.Hash(w.original); hash != from && hash != to {
			if code == record.NewCode {
				return nil, editError{message.Error(rec.DescribeEdit(c.Name), nil)}
			}
			continue
		}
		if w.content, err = configs.Copy(ctx, appconfig.Version{Name: c.Name, Hash: to}); err != nil {
			return nil, err
		}
		writes = append(writes, w)
	}
	return writes, nil
}

// PublishOriginals gives the originals the content for the code, by compare-and-set. It blocks until the
// processes of the colours have read them.
func (e *Executor) PublishOriginals(ctx context.Context, rec *record.Record, code record.Code, colors ...sdk.Color) error {
	writes, err := e.findConfigWrites(ctx, rec, code)
	if err != nil || len(writes) == 0 {
		return err
	}
	if err := e.CheckUpToDate(ctx, rec); err != nil {
		return err
	}
	configs := e.Fenced(rec).Configs(rec.Channel)
	var replaced []appconfig.Version
	for _, w := range writes {
		if w.original != w.content {
			if err := configs.Replace(ctx, w.Name, w.Type, w.content, w.original); err != nil {
				return err
			}
		}
		from, _ := hashesFor(w.ConfigChange, code)
		replaced = append(replaced, appconfig.Version{Name: w.Name, Hash: from})
	}
	return configs.AwaitOriginals(ctx, replaced, colors...)
}
