package actions

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/manual"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/state"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/release"
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// MoveHandler executes the steps of a release without a plan.
type MoveHandler struct {
	FormHandler
	Background *BackgroundRunner
}

// errPlannedReleaseRunning is returned for a manual step while a release runs by a plan.
var errPlannedReleaseRunning = message.Declare("form.planned-release", "a release with a plan is in progress: use its buttons, or abort it first").NewError()

// moveForm is the data of the page that confirms a move and asks for its parameters.
type moveForm struct {
	Channel           string
	Revision          int64 // the revision of the channel on which the operator decides
	Move              manual.Move
	Release           string // the suggested name; for an abort, the release that it aborts
	SuggestedPercents plan.Percents
	MayForceStep      bool // the user may force a wait
	Error             error
	Health            render.HealthView
}

// readLegalMove returns the move of a request if it is legal now. For activate, either colour is legal;
// for share, any percentage is.
func (h *MoveHandler) readLegalMove(r *http.Request) (m manual.Move, doc store.Doc, err error) {
	channel := r.PathValue("channel")
	if doc, err = h.Store.Document(r.Context(), channel); err != nil {
		return m, doc, err
	}
	m.Kind = manual.Kind(r.PathValue("kind"))
	last, err := release.NewRunner(h.Store).Get(r.Context(), channel)
	if err == nil && !last.State.Over() && m.Kind != manual.Lift {
		return m, doc, textChannelCause.NewError(channel, record.ErrIllegal, errPlannedReleaseRunning)
	}
	if err != nil && !errors.Is(err, record.ErrNoRelease) {
		return m, doc, err
	}
	if m.Kind != manual.Finish {
		if m.Color, err = sdk.ParseColor(r.FormValue("color")); err != nil || m.Color == sdk.Neutral {
			return m, doc, textBadColor.NewError(pages.ErrBadInput, r.FormValue("color"))
		}
	}
	legal := func(l manual.Move) bool {
		return l.Kind == m.Kind && (l.Color == m.Color || m.Kind == manual.Activate || m.Kind == manual.Share)
	}
	if !slices.ContainsFunc(manual.LegalMoves(doc.Channel, manual.LastDeployedColor(r.Context(), h.Store, doc.Channel), sdk.PerColor[bool]{}), legal) {
		return m, doc, textIllegalMove.NewError(channel, m.Kind, record.ErrIllegal, doc.Revision, doc.Publish.By, reader.Note(doc.Publish.Note))
	}
	return m, doc, nil
}

// Confirm shows the confirmation page of a move.
func (h *MoveHandler) Confirm(w http.ResponseWriter, r *http.Request) {
	m, doc, err := h.readLegalMove(r)
	if err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	at := doc.Revision
	if seen, err := strconv.ParseInt(r.FormValue("at"), 10, 64); err == nil {
		at = seen // the revision on the user's page, which may be older
	}
	m.Percent = manual.SharePercent(doc.Channel, m.Color)
	var problem error
	if text := r.FormValue("percent"); text != "" {
		problem = m.Percent.UnmarshalText([]byte(text))
	}
	release := h.suggestReleaseName(r.Context(), doc.Channel)
	if m.Kind == manual.Abort {
		release = doc.Release.ID
	}
	q := moveForm{Channel: doc.Name, Revision: at, Move: m, Release: release, Error: problem}
	if doc.IsActive() && m.Kind != manual.Abort { // an abort does not wait for a verdict
		q.Health = h.currentHealth(r.Context(), h.Writer.Views(r), doc.Name)
	}
	h.writeForm(w, r, q)
}

// SliderPosition returns the position of the slider, which has only whole percents.
func (q moveForm) SliderPosition() string { return roundedPercent(q.Move.Percent) }

func roundedPercent(p plan.Percent) string { return strconv.Itoa(int(math.Round(100 * p.Part()))) }

// chosenPercent returns the percentage that the operator has chosen. Without the page's script, the
// number field does not follow the slider. The slider then counts if only it has changed since the
// page was shown.
func chosenPercent(number, slider, shown string) string {
	var was plan.Percent
	if slider == "" || number != shown || was.UnmarshalText([]byte(shown)) != nil || slider == roundedPercent(was) {
		return number
	}
	return slider
}

func (h *MoveHandler) writeForm(w http.ResponseWriter, r *http.Request, q moveForm) {
	v := h.Writer.Views(r)
	status := http.StatusOK
	if q.Error != nil {
		status = http.StatusUnprocessableEntity
	}
	q.SuggestedPercents, q.MayForceStep = append(plan.Doubling(), manual.HalfTraffic, manual.AllTraffic), auth.RoleFromRequest(r) >= auth.Admin
	h.Writer.Show(w, r, status, "page-move", q, pages.Layout{Title: v.Text("confirm.title", v.MoveTitle(q.Move), q.Channel), NavEntry: render.PageChannels, Channel: q.Channel})
}

// moveRetryTimeout is how long a move retries while Nacos does not respond. It is the same as for the
// commands.
const moveRetryTimeout = 30 * time.Second

// Execute runs a step of a release without a plan. The operation waits for processes in the
// background; the channel's page shows its progress.
func (h *MoveHandler) Execute(w http.ResponseWriter, r *http.Request) {
	at, ok := h.readExpectedRevision(w, r)
	if !ok {
		return
	}
	m, doc, err := h.readLegalMove(r)
	if err != nil {
		h.Writer.ShowActionError(w, r, err)
		return
	}
	release, why := strings.TrimSpace(r.PostFormValue("release")), strings.TrimSpace(r.PostFormValue("why"))
	if m.Kind == manual.Share {
		text := chosenPercent(r.PostFormValue("percent"), r.PostFormValue("slider"), r.PostFormValue("shown"))
		if problem := m.Percent.UnmarshalText([]byte(text)); problem != nil {
			m.Percent = manual.SharePercent(doc.Channel, m.Color)
			h.writeForm(w, r, moveForm{Channel: doc.Name, Revision: at, Move: m, Error: problem})
			return
		}
	}
	decided := at
	if m.Kind == manual.Abort && release == doc.Release.ID {
		decided = 0 // any revision: an abort means the same after further steps, and must not come too late
	}
	u := auth.UserFromRequest(r)
	force := auth.RoleFromRequest(r) >= auth.Admin && r.PostFormValue("force") != ""
	s := h.storeForUser(u, store.WithNote(why), store.WithDecidedOn(decided), store.WithRetryTimeout(moveRetryTimeout),
		store.WithForce(force), store.WithMixedVersions(r.PostFormValue("mixed") != ""))
	err = h.Background.startOperation(r.Context(), &state.Operation{Channel: doc.Name, Author: u.Name, Move: &m}, s, func(ctx context.Context, s *store.Store) error {
		return m.Execute(ctx, s, doc.Name, release)
	})
	h.Audit.Record(r, string(m.Kind), slog.String("channel", doc.Name), slog.String("color", m.Color.String()), slog.String("percent", m.Percent.String()),
		slog.Int64("at", at), slog.Bool("force", force), slog.String("why", why), slog.Any("error", err))
	h.redirectOrShowError(w, r, doc.Name, err)
}

// StopWaiting ends the wait of the channel's operation, like the interrupt of a command. The user can
// continue the step later with the same button.
func (h *MoveHandler) StopWaiting(w http.ResponseWriter, r *http.Request) {
	at, ok := h.readExpectedRevision(w, r)
	if !ok {
		return
	}
	channel := r.PathValue("channel")
	err := h.Background.Operations.Stop(channel, at, auth.UserFromRequest(r).Name)
	h.Audit.Record(r, "stop", slog.String("channel", channel), slog.Any("error", err))
	h.redirectOrShowError(w, r, channel, err)
}
