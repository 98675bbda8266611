package actions

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/notify"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/preview"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// BeginHandler edits a plan, previews it and begins its release.
type BeginHandler struct {
	FormHandler
	Releases       *ReleaseRunner
	FindExtraRisks func(reports []sdk.Report, services []string) []preview.Risk // may be nil
}

// beginForm is the data of the page that edits a plan, previews its effect and begins the release.
type beginForm struct {
	parsedPlan *plan.Plan // as the runner will read it; nil: the text is invalid

	Channel  string
	Revision int64           // the revision of the channel on which the user decides
	Aborted  *abortedRelease // that the new release replaces; nil: the last release is over
	Services []string
	Presets  []planPreset
	planChoices
	Versions          versionRows
	PlanText          string
	Error             error         // the error in the text
	RepeatsAborted    bool          // the user has tried to begin a fix without a change
	HasConflict       bool          // the text is edited so that the choices do not apply to it
	IsForbidden       bool          // the user may not begin the plan
	Unapproved        string        // the services that forbid the plan, separated by commas
	Preview           *beginPreview // nil: the plan has an error
	PanelRunsReleases bool          // the panel runs the release
}

// newForm returns the data of the page and the record of the last release. It returns an error
// if a release is running, with a plan or without. The form for an aborted release begins its fix.
func (h *BeginHandler) newForm(r *http.Request) (b beginForm, last *record.Record, err error) {
	doc, err := h.Store.Document(r.Context(), r.PathValue("channel"))
	if err != nil {
		return b, nil, err
	}
	last, err = release.NewRunner(h.Store).Get(r.Context(), doc.Name)
	if err != nil && !errors.Is(err, record.ErrNoRelease) {
		return b, nil, err
	}
	b = beginForm{Channel: doc.Name, Revision: doc.Revision, Services: doc.Services, Presets: offeredPresets(last), PanelRunsReleases: h.Releases.IsEnabled}
	switch {
	case render.CanFix(last):
		b.Aborted = newAbortedRelease(last)
	case last != nil && !last.State.Over():
		return b, last, textChannelDetail.NewError(doc.Name, record.ErrRuns, last.Release())
	case doc.IsActive():
		return b, last, textActivatedByHand.NewError(doc.Name, record.ErrRuns)
	}
	b.Release, b.Versions = h.suggestReleaseName(r.Context(), doc.Channel), h.newVersionRows(r, doc.Channel, last)
	b.Preset, b.FirstColor = b.Presets[0], sdk.Blue
	if b.Preset == presetLastPlan {
		b.FirstColor = last.First()
		if b.Aborted == nil && len(b.Versions) == 0 && len(last.RejectedVersions()) > 0 { // this user could only repeat them
			b.Preset = presetDefault
		}
	}
	return b, last, nil
}

// ShowsVersions reports whether the page has the rows of versions. They would mislead next to a plan with other versions.
func (b beginForm) ShowsVersions() bool {
	return len(b.Versions) > 0 && b.Preset == presetLastPlan &&
		(b.parsedPlan == nil || maps.Equal(b.parsedPlan.Deploy.Versions, b.Versions.versionsInPlan()))
}

// ShowForm shows the plan of the chosen pattern.
func (h *BeginHandler) ShowForm(w http.ResponseWriter, r *http.Request) {
	b, last, err := h.newForm(r)
	if err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	b.planChoices = b.withFormValues(r, "")
	last = b.Versions.startFromRunning(last)
	b.PlanText = generatePlan(b.Preset, b.Channel, b.Release, b.FirstColor, visibleRecord(r, last))
	h.addPreview(r, &b, last)
	h.writeForm(w, r, b)
}

// addPreview parses the plan in b.Text and adds its preview to b. If the plan is invalid, it sets
// b.Error.
func (h *BeginHandler) addPreview(r *http.Request, b *beginForm, last *record.Record) {
	text := withStoredSecrets(b.PlanText, last)
	next, err := plan.ParseStage(text, "")
	if err == nil {
		err = next.Validate()
	}
	if err == nil && next.Channel != b.Channel {
		err = textOtherChannel.NewError(next.Channel, b.Channel)
	}
	if err == nil && b.Aborted == nil && !repeatsPlan(text, next, last) { // the runner decides about a fix, and about a repeated plan, which may be a revert
		err = plan.CheckCredentials(text, b.Services...)
	}
	if err != nil {
		b.Error = err
		return
	}
	b.parsedPlan = next
	b.Release, b.FirstColor, b.IsForbidden = next.Release, next.First, !h.mayBeginPlan(auth.UserFromRequest(r), text, next, last)
	if services := unapprovedServices(auth.UserFromRequest(r), next, b.Services, last); len(services) > 0 && !b.IsForbidden {
		b.IsForbidden, b.Unapproved = true, strings.Join(services, ", ")
	}
	if h.Releases.IsEnabled && !b.IsForbidden { // the release would notice a missing variable too late
		if err := errors.Join(notify.Check(next.Notify, value.LookupEnv), verdict.CheckVariables(next.Gates)); err != nil {
			b.Error = err
			return
		}
	}
	if b.Preview, err = h.newPreview(r.Context(), next, text); err != nil {
		b.Error = err
	}
}

func (b beginForm) hasError() bool {
	return b.Error != nil || b.HasConflict || b.RepeatsAborted || b.Versions.HasInvalid()
}

func (h *BeginHandler) writeForm(w http.ResponseWriter, r *http.Request, b beginForm) {
	status := http.StatusOK
	if b.hasError() {
		status = http.StatusUnprocessableEntity
	}
	v := h.Writer.Views(r)
	title := v.Text("begin.title", b.Channel)
	if b.Aborted != nil {
		title = v.Text("fix.title", b.Channel)
	}
	h.Writer.Show(w, r, status, "page-begin", b, pages.Layout{Title: title, NavEntry: render.PageChannels, Channel: b.Channel})
}

// Submit applies the choices to the plan and previews it, or begins it if the user pressed that
// button.
func (h *BeginHandler) Submit(w http.ResponseWriter, r *http.Request) {
	at, ok := h.readExpectedRevision(w, r)
	if !ok {
		return
	}
	b, last, err := h.newForm(r)
	if err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	now := b.Revision
	b.Revision = at
	repeatable, isApplied := b.applyForm(r, last)
	if isApplied {
		h.addPreview(r, &b, repeatable)
	}
	begins := r.PostFormValue("do") == "begin"
	if begins && b.Aborted != nil && !b.Aborted.isShownIn(r) { // the user has not decided to replace this release
		h.Writer.ShowActionError(w, r, textChannelDetail.NewError(b.Channel, record.ErrRuns, last.Release()))
		return
	}
	b.RepeatsAborted = begins && b.Aborted != nil && isRetry(withStoredSecrets(b.PlanText, repeatable), b.parsedPlan, last)
	if b.hasError() || !begins {
		b.Revision = now
		h.writeForm(w, r, b)
		return
	}
	u := auth.UserFromRequest(r)
	var rec *record.Record
	switch {
	case b.Unapproved != "":
		err = fmt.Errorf("%w: %s", pages.ErrUnapproved, b.Unapproved)
	case b.IsForbidden:
		err = pages.ErrPlanForbidden
	case at != now:
		err = textPageOutdated.NewError(b.Channel, now, at, sdk.ErrConflict)
	default:
		if err = h.checkRoleLimit(r, b.Channel, servicesOfPlan(b.parsedPlan)); err == nil {
			rec, err = h.begin(r.Context(), u, withStoredSecrets(b.PlanText, repeatable), last)
		}
	}
	h.Audit.Record(r, "begin", slog.String("channel", b.Channel), slog.String("release", b.Release), slog.Int64("at", at), slog.Any("error", err))
	if errors.Is(err, release.ErrUnchanged) { // the user keeps the form
		b.Error = err
		h.writeForm(w, r, b)
		return
	}
	if err == nil {
		h.giveSeenCommands(r)
		h.Releases.start(rec)
	}
	h.redirectOrShowError(w, r, b.Channel, err)
}

// giveSeenCommands gives the panel the commands that an admin has sent. The plan that begins may instead come from the
// last record, which others can edit while the form is open.
func (h *BeginHandler) giveSeenCommands(r *http.Request) {
	if seen, err := plan.Parse(strings.ReplaceAll(r.PostFormValue("plan"), "\r\n", "\n")); err == nil && h.Releases.mayGiveCommands(auth.UserFromRequest(r)) {
		h.Releases.give(given.Of(seen)...)
	}
}

// begin stores the user's release, in place of the last one if that is aborted. Only a user who may write commands
// approves services.
func (h *BeginHandler) begin(ctx context.Context, u auth.User, text string, last *record.Record) (*record.Record, error) {
	options := []release.Option{release.WithAuthor(u.Name)}
	if last != nil && !h.mayWriteCommands(u) {
		options = append(options, release.WithApprovalOf(last))
	}
	if render.CanFix(last) { // with the revision, Replace does not abort a release that has just been retried
		return release.NewRunner(h.storeForUser(u), append(options, release.WithDecidedOn(last.Revision))...).Replace(ctx, text, "")
	}
	return release.NewRunner(h.storeForUser(u), options...).Begin(ctx, text)
}

// mayBeginPlan reports whether the user may begin the plan. A plan that executes commands or sends
// requests needs an admin of all channels, unless only the release name differs from last. That is the last
// plan, with the versions of the form for a user who may change them.
func (h *BeginHandler) mayBeginPlan(u auth.User, text string, next *plan.Plan, last *record.Record) bool {
	return next.IsHarmless() || repeatsPlan(text, next, last) || h.mayWriteCommands(u)
}

func repeatsPlan(text string, next *plan.Plan, last *record.Record) bool {
	return last != nil && strings.TrimSpace(withReleaseName(last.Plan, next.Release)) == strings.TrimSpace(text)
}

func (h *BeginHandler) mayWriteCommands(u auth.User) bool {
	return u.Role >= auth.Admin && h.acceptsNewCommands()
}

// acceptsNewCommands is false for a panel that runs releases without a login: every user of the machine could
// execute commands through it.
func (h *BeginHandler) acceptsNewCommands() bool {
	return !h.Releases.IsLoginDisabled || !h.Releases.IsEnabled
}
