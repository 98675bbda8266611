package actions

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/http"
	"strings"
	"time"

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
	Revision int64 // the revision of the channel on which the user decides
	Services []string
	Presets  []planPreset
	planChoices
	Versions          versionRows
	PlanText          string
	Error             error         // the error in the text
	HasConflict       bool          // the text is edited so that the choices do not apply to it
	IsForbidden       bool          // the user may not begin the plan
	Unapproved        string        // the services that forbid the plan, separated by commas
	Preview           *beginPreview // nil: the plan has an error
	PanelRunsReleases bool          // the panel runs the release
}

// newForm returns the data of the page and the record of the last release. It returns an error
// if a release is running or the channel is active.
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
	if b.Preset, b.FirstColor = b.Presets[0], sdk.Blue; b.Preset == presetLastPlan {
		b.FirstColor = last.First()
	}
	name := doc.Release.ID
	if last != nil {
		name = last.Release()
		if !last.State.Over() {
			return b, last, textChannelDetail.NewError(doc.Name, record.ErrRuns, name)
		}
	}
	b.Release = suggestReleaseName(name, time.Now())
	if doc.IsActive() {
		return b, last, textActivatedByHand.NewError(doc.Name, record.ErrRuns)
	}
	b.Versions = h.newVersionRows(r, doc.Channel, last)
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
	if err == nil && !repeatsPlan(text, next, last) { // for a repeated plan the runner decides, because it may be a revert
		err = plan.CheckCredentials(text)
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

func (b beginForm) hasError() bool { return b.Error != nil || b.HasConflict || b.Versions.HasInvalid() }

func (h *BeginHandler) writeForm(w http.ResponseWriter, r *http.Request, b beginForm) {
	status := http.StatusOK
	if b.hasError() {
		status = http.StatusUnprocessableEntity
	}
	v := h.Writer.Views(r)
	h.Writer.Show(w, r, status, "page-begin", b, pages.Layout{Title: v.Text("begin.title", b.Channel), NavEntry: render.PageChannels, Channel: b.Channel})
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
	if b.hasError() || r.PostFormValue("do") != "begin" {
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
			rec, err = h.newRunner(u, last).Begin(r.Context(), withStoredSecrets(b.PlanText, repeatable))
		}
	}
	h.Audit.Record(r, "begin", slog.String("channel", b.Channel), slog.String("release", b.Release), slog.Int64("at", at), slog.Any("error", err))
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

// newRunner returns the runner that begins a release for the user. Only a user who may write commands approves services.
func (h *BeginHandler) newRunner(u auth.User, last *record.Record) *release.Runner {
	options := []release.Option{release.WithAuthor(u.Name)}
	if last != nil && !h.mayWriteCommands(u) {
		options = append(options, release.WithApprovalOf(last))
	}
	return release.NewRunner(h.storeForUser(u), options...)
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

// suggestReleaseName suggests a name: the date and a letter, which follows the letter of the last
// release of that day.
func suggestReleaseName(last string, now time.Time) string {
	day := now.Format(time.DateOnly)
	if n := len(last); n == len(day)+2 && last[:len(day)+1] == day+"-" && last[n-1] >= 'a' && last[n-1] < 'z' {
		return last[:n-1] + string(last[n-1]+1)
	}
	return day + "-a"
}
