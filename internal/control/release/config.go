package release

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrUnchanged is wrapped by the error for a plan whose versions and documents are in force already.
var ErrUnchanged = message.Declare("run.nothing-to-release", "nothing to release").NewError()

// ConfigPreview describes what a plan does to one document.
type ConfigPreview struct {
	record.ConfigChange

	// OldContent and NewContent may contain secrets.
	OldContent string `json:"-" yaml:"-"`
	NewContent string `json:"-" yaml:"-"`
	// Refusal says why the release cannot begin; zero if it can.
	Refusal message.Message `json:"refusal,omitzero"`
}

// PreviewConfig returns a preview for each document of a plan. It needs [WithConfigFiles], and changes nothing.
func (r *Runner) PreviewConfig(ctx context.Context, p *plan.Plan) (all []ConfigPreview, err error) {
	return r.previewConfig(ctx, record.Begun(p, "", ""))
}

func (r *Runner) previewConfig(ctx context.Context, rec *record.Record) (all []ConfigPreview, err error) {
	p := rec.ParsedPlan()
	if len(p.Config) == 0 {
		return nil, nil
	}
	ch, err := r.client().Rules(ctx, p.Channel)
	if err != nil {
		return nil, err
	}
	reports, err := r.store.ChannelReports(ctx, ch)
	if err != nil {
		return nil, err
	}
	for _, c := range p.Config {
		v := ConfigPreview{
			NewContent: r.configFiles[c.File],
			Name:       appconfig.NewName(cmp.Or(c.Namespace, r.configNamespace), c.Group, c.DataID),
			Type:       c.Type,
		}
		if v.NewContent == "" {
			return nil, textFileMissing.NewError(record.ErrIllegal, c.File)
		}
		if v.OldContent, err = r.store.Configs(p.Channel).Load(ctx, v.Name); err != nil {
			return nil, err
		}
		v.Before = appconfig.Hash(v.OldContent)
		v.After = appconfig.Hash(v.NewContent)
		v.addReaders(rec, ch, reports)
		if slices.ContainsFunc(all, func(o ConfigPreview) bool { return o.Name == v.Name }) {
			v.Refusal = obstacleConfigTwice.New()
		}
		if v.Refusal.IsZero() && v.Before != v.After {
			v.Refusal = r.store.Configs(p.Channel).FindObstacle(ctx, v.Name, v.OldContent)
		}
		all = append(all, v)
	}
	return all, nil
}

// addReaders classifies the services that read the document, and sets the refusal. It does no I/O.
func (v *ConfigPreview) addReaders(rec *record.Record, ch *sdk.Channel, reports []sdk.Report) {
	var unreachable, namesakes []string
	for i := range reports {
		id := reports[i].Identity
		readers, _ := sdk.ReadSections[appconfig.Reader](&reports[i], appconfig.Section) // only the SDK writes this section
		for _, reader := range readers {
			switch {
			case reader.DataID != v.DataID || reports[i].Leaving:
				continue
			case reader.Name != v.Name:
				namesakes = insertSorted(namesakes, reader.String())
			case !ch.Has(id.Service) || id.Color == sdk.Neutral:
				v.AtEnd = insertSorted(v.AtEnd, id.Service)
			case rec.DeploysService(id.Service):
				v.Restart = insertSorted(v.Restart, id.Service)
			case reader.CanReload:
				v.Reload = insertSorted(v.Reload, id.Service)
			default:
				unreachable = insertSorted(unreachable, id.Service)
			}
		}
	}
	var hint message.Message
	if len(namesakes) > 0 {
		hint = obstacleConfigNamesakes.New(strings.Join(namesakes, ", "))
	}
	switch {
	case v.OldContent == "":
		v.Refusal = obstacleConfigMissing.New(hint)
	case v.Before == v.After:
		return
	case len(unreachable) > 0:
		v.Refusal = obstacleConfigNoReload.New(strings.Join(unreachable, ", "))
	case len(v.Reload) == 0 && rec.ParsedPlan().IsConfigOnly(): // new code may be the first reader
		v.Refusal = obstacleConfigNoReader.New(ch.Name, hint)
	}
}

func insertSorted(list []string, item string) []string {
	if i, isListed := slices.BinarySearch(list, item); !isListed {
		return slices.Insert(list, i, item)
	}
	return list
}

// prepareConfig records the documents that a new release changes. It writes nothing, and may be called again.
func (r *Runner) prepareConfig(ctx context.Context, b *pendingRelease) error {
	rec := b.record
	all, err := r.previewConfig(ctx, rec)
	if err != nil {
		return err
	}
	rec.Facts.Config, b.changedConfig = nil, nil
	for _, v := range all {
		if !v.Refusal.IsZero() {
			return textDocumentRefused.NewError(v.Name, record.ErrIllegal, v.Refusal)
		}
		if v.Before != v.After {
			b.changedConfig = append(b.changedConfig, v)
			rec.Facts.Config = append(rec.Facts.Config, v.ConfigChange)
		}
	}
	if err := r.configs().CheckNoOtherConfigRelease(ctx, rec); err != nil {
		return err
	}
	if b.inheritsConfig() {
		rec.Facts.Config = rec.Facts.Config.Inherit(b.previousRelease.Facts.Config)
	}
	return nil
}

// storeConfig stores the old and the new content of each document of a new release.
func (r *Runner) storeConfig(ctx context.Context, b *pendingRelease) error {
	rec := b.record
	if kept := rec.First().Other(); b.inheritsConfig() {
		// The configuration of the serving colour is the old configuration of the new release.
		if err := r.configs().PublishOriginals(ctx, b.previousRelease, b.previousRelease.Code.Of(kept).Wants, kept); err != nil {
			return err
		}
		if err := r.prepareConfig(ctx, b); err != nil { // the old content may have changed
			return err
		}
		if err := rec.CheckSize(); err != nil {
			return err
		}
	}
	if len(b.changedConfig) == 0 {
		return nil
	}
	configs := r.client().Fenced(rec).Configs(rec.Channel)
	if err := configs.ListCopies(ctx, rec.Facts.Config.Copies()); err != nil {
		return err
	}
	for _, v := range b.changedConfig {
		for _, content := range []string{v.OldContent, v.NewContent} {
			if _, err := configs.WriteCopy(ctx, v.Name, content); err != nil {
				return err
			}
		}
		// The last step must not be the first one that needs the rights and the checksum of the original.
		if err := configs.Rehearse(ctx, v.Name, v.Type, v.OldContent); err != nil {
			return err
		}
	}
	return nil
}

// ReadConfigEdits tells a completed release whether one of its documents was edited since, so that no display offers its
// rollback. It stores nothing. A document that cannot be read counts as unedited.
func (r *Runner) ReadConfigEdits(ctx context.Context, rec *record.Record) {
	if rec.State.Status != record.Completed {
		return
	}
	back := *rec
	back.MarkOriginalsWritten()
	rec.SetConfigEdited(slices.ContainsFunc(back.Facts.Config.Changed(), func(c record.ConfigChange) bool {
		content, err := r.store.Configs(rec.Channel).Load(ctx, c.Name)
		return err == nil && record.IsConfigEdit(c, content)
	}))
}

// prepareConfigRollback records which originals a rollback replaces. Unless forced, it refuses to
// replace an edit from after the release.
func (r *Runner) prepareConfigRollback(ctx context.Context, rec *record.Record) error {
	rec.MarkOriginalsWritten()
	if rec.State.Status != record.Completed {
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
		if record.IsConfigEdit(c, content) {
			if !r.store.IsForced() {
				return textDocumentEdited.NewError(record.Rollback, record.ErrIllegal, c.Name, rec.Release(), rec.Channel)
			}
			rec.Facts.Config[i].Reverts = appconfig.Hash(content)
		}
		if _, err := configs.Copy(ctx, appconfig.Version{Name: c.Name, Hash: c.Before}); err != nil { // before a colour loses its traffic
			return err
		}
	}
	return nil
}
