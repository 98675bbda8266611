package run

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/internal/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ConfigChange records one configuration document of a release. A colour that should run the new code
// also gets the new content, and one that should run the old code gets the old content.
type ConfigChange struct {
	appconfig.Name `yaml:",inline"`

	Type string `yaml:"type,omitempty" json:"type,omitempty"`
	// Before and After are the hashes of the old and the new content. They are "" for a document that
	// only a replaced release has changed.
	Before string `yaml:"before,omitempty" json:"before,omitempty"`
	After  string `yaml:"after,omitempty" json:"after,omitempty"`
	// Reverts is the hash of the original that a rollback replaces. It is "" if the release has not
	// reached the step that writes the original.
	Reverts string `yaml:"reverts,omitempty" json:"reverts,omitempty"`
	// Reload, Restart and AtEnd list the services that read the document when the release began, by the
	// way in which they get the content. Those in AtEnd have no colour of the channel.
	Reload  []string `yaml:"reload,flow,omitempty" json:"reload,omitempty"`
	Restart []string `yaml:"restart,flow,omitempty" json:"restart,omitempty"`
	AtEnd   []string `yaml:"atEnd,flow,omitempty" json:"atEnd,omitempty"`
}

func (c ConfigChange) version(hash string) appconfig.Version {
	return appconfig.Version{Name: c.Name, Hash: hash}
}

// hashesFor returns the hash that the original must get for the code, and the hash that it may replace.
// from is "" if the original stays as it is.
func (c ConfigChange) hashesFor(code Code) (from, to string) {
	if code == NewCode {
		return c.Before, c.After
	}
	return c.Reverts, c.Before
}

func configNames(changes []ConfigChange) (names []appconfig.Name) {
	for _, c := range changes {
		names = append(names, c.Name)
	}
	return names
}

func (r *Record) hasConfig() bool { return len(r.Facts.Config) > 0 }

// changedConfig returns the documents that this release changes.
func (r *Record) changedConfig() []ConfigChange {
	return slices.DeleteFunc(slices.Clone(r.Facts.Config), func(c ConfigChange) bool { return c.After == "" })
}

// configCopies returns the copies that the release and its rollback need.
func (r *Record) configCopies() (copies []appconfig.Version) {
	for _, c := range r.changedConfig() {
		copies = append(copies, c.version(c.Before), c.version(c.After))
	}
	return copies
}

// changesService reports whether the release changes the code or the configuration of a service.
func (r *Record) changesService(service string) bool {
	return r.deploysService(service) || slices.ContainsFunc(r.Facts.Config, func(c ConfigChange) bool { return slices.Contains(c.Reload, service) })
}

// prepareConfigActivation keeps the pins in force when a rollback or a replacement gives the release another ID.
func (r *Runner) prepareConfigActivation(ctx context.Context, rec *Record, releaseID string) error {
	if !rec.hasConfig() {
		return nil
	}
	configs := r.fencedStore(rec).Configs(rec.Channel)
	if rec.Replaces != nil && !rec.State.Rollback { // the originals have the content of the serving colour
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
func (r *Runner) awaitConfigMayBegin(ctx context.Context, rec *Record) error {
	s := r.fencedStore(rec)
	switch {
	case !rec.hasConfig():
		return nil
	case rec.State.Rollback: // the controller may be down, and pods with the new content may not start
		return s.With(store.WithTimeout(wayBackConfigTimeout), store.WithForce(true)).Configs(rec.Channel).AwaitCapacity(ctx)
	}
	if err := r.checkNoOtherConfigRelease(ctx, rec); err != nil { // two releases may have begun at the same time
		return err
	}
	return s.With(store.WithTimeout(rec.plan.Deploy.Timeout)).Configs(rec.Channel).AwaitCapacity(ctx)
}

// deployConfig gives the drained colour of the step its content. It blocks until the services that the
// deployment does not restart have applied it.
func (r *Runner) deployConfig(ctx context.Context, rec *Record, ch *sdk.Channel) error {
	if !rec.hasConfig() {
		return nil
	}
	color := rec.Step().Color
	if ch.StageOf(color) != sdk.Out {
		return fmt.Errorf("%s is %s: %w", color, ch.StageOf(color), store.ErrNotDrained)
	}
	pins, err := r.findPins(ctx, rec, rec.Code.Of(color).Wants)
	if err != nil {
		return err
	}
	for _, d := range rec.deployments(ch, color) {
		pins.Restarts = slices.Concat(pins.Restarts, d.Services, d.Remove)
	}
	configs := r.fencedStore(rec).With(store.WithTimeout(rec.plan.Deploy.Timeout)).Configs(rec.Channel)
	if err := configs.Pin(ctx, color, pins); err != nil {
		return err
	}
	return configs.AwaitApplied(ctx, color, configNames(rec.Facts.Config), nil, func(id sdk.Identity) bool { return !slices.Contains(pins.Restarts, id.Service) })
}

// findPins returns the copies that a colour with the code reads instead of the originals.
func (r *Runner) findPins(ctx context.Context, rec *Record, code Code) (pins appconfig.ColorPins, err error) {
	writes, err := r.findConfigWrites(ctx, rec, code)
	for _, w := range writes {
		pins.Versions = append(pins.Versions, w.version(appconfig.Hash(w.content)))
	}
	return pins, err
}

// awaitConfigDeployed blocks until all processes of the step's colour use its content.
func (r *Record) awaitConfigDeployed(ctx context.Context, s *store.Store) error {
	if !r.hasConfig() {
		return nil
	}
	color := r.Step().Color
	if r.plan.IsConfigOnly() { // a reload may have crashed processes
		want := r.expectedCode(color)
		want.Warm = r.plan.Deploy.Warm
		if _, err := s.WaitDeployed(ctx, r.Channel, color, want); err != nil {
			return err
		}
	}
	var mustBeRead []appconfig.Name
	if r.Code.Of(color).Wants == NewCode {
		mustBeRead = configNames(r.changedConfig())
	}
	return s.Configs(r.Channel).AwaitApplied(ctx, color, configNames(r.Facts.Config), mustBeRead, func(sdk.Identity) bool { return true })
}

// revertRedeployedConfig gives the drained second colour the old content back, before an abort opens it.
// The error wraps [ErrIllegal] if a process that would get calls keeps the new content.
func (r *Runner) revertRedeployedConfig(ctx context.Context, rec *Record) error {
	if !rec.hasConfig() {
		return nil
	}
	ch, err := r.loadChannel(ctx, rec.Channel)
	if err != nil {
		return err
	}
	pins, err := r.findPins(ctx, rec, OldCode)
	if err != nil {
		return err
	}
	color, configs := rec.First().Other(), r.fencedStore(rec).With(store.WithTimeout(wayBackConfigTimeout)).Configs(rec.Channel)
	if err := configs.Pin(ctx, color, pins); err != nil {
		return err
	}
	err = configs.AwaitApplied(ctx, color, configNames(rec.Facts.Config), nil, func(id sdk.Identity) bool { return ch.IsExpectedVersion(id.Service, color, id.Version) })
	if wait, ok := errors.AsType[*store.WaitError](err); ok && wait.Cause == nil || errors.Is(err, appconfig.ErrNotApplied) {
		return fmt.Errorf("%s: %w: %s cannot return to the old configuration: %w", Abort, ErrIllegal, color, err)
	}
	return err
}

// finish writes the originals and ends the release. Its end also ends the pins. After an emergency stop,
// the release cannot end, so the new content must not reach the remaining readers.
func (r *Runner) finish(ctx context.Context, s *store.Store, rec *Record, ch *sdk.Channel) error {
	code := rec.Code.Of(rec.First()).Wants
	for _, color := range sdk.Colors {
		if code == NewCode && ch.StageOf(color) < sdk.Consuming {
			return fmt.Errorf("%s has no share, so the release cannot end; after a false alarm, run \"bluegreen lift %s\" before retry", color, rec.Channel)
		}
	}
	if err := r.publishOriginals(ctx, rec, code, sdk.Colors[:]...); err != nil {
		return err
	}
	if _, err := s.Finish(ctx, rec.Channel); err != nil || !rec.hasConfig() {
		return err
	}
	if err := r.checkUpToDate(ctx, rec); err != nil { // the next release may have stored its copies
		return err
	}
	return s.Configs(rec.Channel).CleanUp(ctx, rec.configCopies())
}
