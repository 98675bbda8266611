package login

import (
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/pages"
)

// Provider signs users in through an identity provider. Package internal/control/panel/oidc implements it for
// OpenID Connect.
type Provider interface {
	Name() string
	Begin(ctx context.Context) (address, state string, err error)
	End(ctx context.Context, query url.Values, state string) (name string, role auth.Role, err error)
}

// Handlers serves the routes below /login, and /logout.
type Handlers struct {
	Authenticator *auth.Authenticator
	Provider      Provider // nil: there is none
	Writer        *pages.Writer
	Audit         auth.AuditLog
}

const (
	loginCookie         = "bluegreen_login"
	loginCookieLifetime = 10 * time.Minute
)

type loginView struct {
	ReturnURL     string
	AcceptsTokens bool
	ProviderName  string // the name of the identity provider
	Error         string // the error message
}

// ShowForm shows the sign-in page. A link may contain the token that the panel has created at its start, and then signs
// the user in. Other tokens outlive the panel, so they must not get into the history of a browser.
func (h *Handlers) ShowForm(w http.ResponseWriter, r *http.Request) {
	if h.Authenticator.StartSecret() != "" && r.URL.Query().Has("token") {
		h.signIn(w, r, r.URL.Query())
		return
	}
	if r.URL.Query().Has("ended") {
		h.writeForm(w, r, http.StatusOK, "login.ended")
		return
	}
	h.writeForm(w, r, http.StatusOK, "")
}

func (h *Handlers) writeForm(w http.ResponseWriter, r *http.Request, status int, errorText string) {
	v := h.Writer.Views(r)
	l := loginView{ReturnURL: pages.SafeRedirectPath(r.FormValue("back")), AcceptsTokens: len(h.Authenticator.Tokens) > 0}
	if errorText != "" {
		l.Error = v.Text(errorText)
	}
	if h.Provider != nil {
		l.ProviderName = h.Provider.Name()
	}
	h.Writer.Show(w, r, status, "page-login", l, pages.Layout{Title: v.Text("login.title"), IsRefusal: true})
}

// SignInWithToken signs in the user of the token in the form.
func (h *Handlers) SignInWithToken(w http.ResponseWriter, r *http.Request) {
	h.signIn(w, r, r.PostForm)
}

func (h *Handlers) signIn(w http.ResponseWriter, r *http.Request, form url.Values) {
	u := h.Authenticator.FindUserByToken(form.Get("token"))
	r = auth.WithUser(r, u)
	if u.Role == auth.NoRole {
		h.Audit.Record(r, "sign-in refused")
		h.writeForm(w, r, http.StatusForbidden, "login.wrong")
		return
	}
	if !h.Authenticator.SignIn(w, r, u) {
		h.writeForm(w, r, http.StatusServiceUnavailable, "login.full")
		return
	}
	h.Audit.Record(r, "sign-in")
	http.Redirect(w, r, pages.SafeRedirectPath(form.Get("back")), http.StatusSeeOther) //nolint:gosec // SafeRedirect returns a path of the panel
}

// RedirectToProvider redirects the browser to the identity provider. The cookie uses SameSite=Lax, because
// browsers do not send a strict cookie when the provider redirects them back.
func (h *Handlers) RedirectToProvider(w http.ResponseWriter, r *http.Request) {
	address, state, err := h.Provider.Begin(r.Context())
	if err != nil {
		h.Writer.ShowErrorDetails(w, r, http.StatusBadGateway, pages.Failure{Text: "error.failed", Cause: err, ReturnURL: "/login"})
		return
	}
	h.Authenticator.Cookies.Set(w, r, loginCookie, url.QueryEscape(state)+"|"+url.QueryEscape(pages.SafeRedirectPath(r.FormValue("back"))), loginCookieLifetime, http.SameSiteLaxMode)
	http.Redirect(w, r, address, http.StatusSeeOther)
}

// HandleProviderCallback signs in the user whom the identity provider has confirmed. It then lets a page of the
// panel load the next page, because browsers do not send a strict cookie with a redirect from
// another site.
func (h *Handlers) HandleProviderCallback(w http.ResponseWriter, r *http.Request) {
	value := ""
	if cookie, err := r.Cookie(loginCookie); err == nil {
		value = cookie.Value
	}
	h.Authenticator.Cookies.Set(w, r, loginCookie, "", -time.Second, http.SameSiteLaxMode) // its secrets are for one sign-in
	state, back, _ := strings.Cut(value, "|")
	state, _ = url.QueryUnescape(state) // End refuses an invalid state
	back, _ = url.QueryUnescape(back)
	var grants []auth.Grant
	name, role, err := h.Provider.End(auth.CollectGrants(r.Context(), &grants), r.URL.Query(), state)
	u := auth.User{Name: name, Role: role, Grants: grants}
	r = auth.WithUser(r, u)
	switch {
	case err != nil:
		h.Audit.Record(r, "sign-in refused", slog.Any("error", err))
		h.Writer.ShowErrorDetails(w, r, http.StatusForbidden, pages.Failure{Text: "error.failed", Cause: err, ReturnURL: "/login"})
	case u.Role == auth.NoRole || u.Name == "":
		h.Audit.Record(r, "sign-in refused")
		h.writeForm(w, r, http.StatusForbidden, "login.unknown")
	case !h.Authenticator.SignIn(w, r, u):
		h.writeForm(w, r, http.StatusServiceUnavailable, "login.full")
	default:
		h.Audit.Record(r, "sign-in")
		h.Writer.WriteRefreshRedirect(w, pages.SafeRedirectPath(back))
	}
}

// SignOut ends the user's session.
func (h *Handlers) SignOut(w http.ResponseWriter, r *http.Request) {
	h.Authenticator.SignOut(w, r)
	h.Audit.Record(r, "sign-out")
	http.Redirect(w, r, "/login", http.StatusSeeOther)
}
