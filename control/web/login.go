package web

import (
	"context"
	"log/slog"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/control/view"
)

// Login signs users in through an identity provider. Package control/web/oidc implements it for
// OpenID Connect.
type Login interface {
	// Name returns the text of the sign-in button.
	Name() string
	// Begin returns the URL to which the panel redirects the browser, and a state. The panel keeps
	// the state in a cookie until the browser returns.
	Begin(ctx context.Context) (address, state string, err error)
	// End returns the name and the role of the user after the provider has redirected the browser
	// back. query contains the parameters of that request.
	End(ctx context.Context, query url.Values, state string) (name string, role Role, err error)
}

const (
	loginCookie = "bluegreen_login"
	loginLife   = 10 * time.Minute
)

type loginView struct {
	Back   string
	Tokens bool
	Other  string // the name of the identity provider
	Wrong  string // the error message
}

func (p *Panel) loginPage(w http.ResponseWriter, r *http.Request) {
	p.showLogin(w, r, http.StatusOK, "")
}

func (p *Panel) showLogin(w http.ResponseWriter, r *http.Request, status int, wrong string) {
	v := p.views[languageOf(r)]
	l := loginView{Back: inside(r.FormValue("back")), Tokens: len(p.cfg.tokens) > 0}
	if wrong != "" {
		l.Wrong = v.say(wrong)
	}
	if p.cfg.login != nil {
		l.Other = p.cfg.login.Name()
	}
	p.show(w, r, status, "page-login", l, page{Title: v.say("login.title")})
}

func (p *Panel) signInWithToken(w http.ResponseWriter, r *http.Request) {
	if !p.limits.signIns.allow(remote(r)) {
		p.tooMany(w, r)
		return
	}
	u := holder(p.cfg.tokens, r.PostFormValue("token"))
	r = withUser(r, u)
	if u.role == Nobody {
		p.audit(r, "sign-in refused")
		p.showLogin(w, r, http.StatusForbidden, "login.wrong")
		return
	}
	if !p.signIn(w, r, u) {
		p.showLogin(w, r, http.StatusServiceUnavailable, "login.full")
		return
	}
	p.audit(r, "sign-in")
	http.Redirect(w, r, inside(r.PostFormValue("back")), http.StatusSeeOther)
}

func (p *Panel) signOut(w http.ResponseWriter, r *http.Request) {
	if cookie, err := r.Cookie(sessionCookie); err == nil {
		p.sessions.end(cookie.Value)
	}
	p.setCookie(w, r, sessionCookie, "", -time.Second, http.SameSiteStrictMode)
	p.audit(r, "sign-out")
	http.Redirect(w, r, "/login", http.StatusSeeOther)
}

// beginLogin redirects the browser to the identity provider. The cookie uses SameSite=Lax, because
// browsers do not send a strict cookie when the provider redirects them back.
func (p *Panel) beginLogin(w http.ResponseWriter, r *http.Request) {
	address, state, err := p.cfg.login.Begin(r.Context())
	if err != nil {
		p.failWith(w, r, http.StatusBadGateway, failure{Text: "error.failed", Detail: view.Line(err), Back: "/login"})
		return
	}
	p.setCookie(w, r, loginCookie, url.QueryEscape(state)+"|"+url.QueryEscape(inside(r.FormValue("back"))), loginLife, http.SameSiteLaxMode)
	http.Redirect(w, r, address, http.StatusSeeOther)
}

// endLogin signs in the user whom the identity provider has confirmed. It then lets a page of the
// panel load the next page, because browsers do not send a strict cookie with a redirect from
// another site.
func (p *Panel) endLogin(w http.ResponseWriter, r *http.Request) {
	if !p.limits.signIns.allow(remote(r)) {
		p.tooMany(w, r)
		return
	}
	value := ""
	if cookie, err := r.Cookie(loginCookie); err == nil {
		value = cookie.Value
	}
	p.setCookie(w, r, loginCookie, "", -time.Second, http.SameSiteLaxMode) // its secrets are for one sign-in
	state, back, _ := strings.Cut(value, "|")
	state, _ = url.QueryUnescape(state) // End refuses an invalid state
	back, _ = url.QueryUnescape(back)
	name, role, err := p.cfg.login.End(r.Context(), r.URL.Query(), state)
	r = withUser(r, user{name, role})
	switch {
	case err != nil:
		p.audit(r, "sign-in refused", slog.Any("error", err))
		p.failWith(w, r, http.StatusForbidden, failure{Text: "error.failed", Detail: view.Line(err), Back: "/login"})
	case role == Nobody || name == "":
		p.audit(r, "sign-in refused")
		p.showLogin(w, r, http.StatusForbidden, "login.unknown")
	case !p.signIn(w, r, userOf(r)):
		p.showLogin(w, r, http.StatusServiceUnavailable, "login.full")
	default:
		p.audit(r, "sign-in")
		p.continueAt(w, inside(back))
	}
}
