package web

import (
	"context"
	"html/template"
	"io/fs"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// routes returns the handler of all pages.
func (p *Panel) routes() (http.Handler, error) {
	static, err := fs.Sub(files, "static")
	if err != nil {
		return nil, err
	}
	mux := http.NewServeMux()
	handle := func(pattern string, least Role, h http.HandlerFunc) { mux.Handle(pattern, p.allow(least, h)) }
	mux.Handle("GET /static/", p.static(http.StripPrefix("/static/", http.FileServerFS(static))))
	handle("GET /login", Nobody, p.loginPage)
	handle("POST /login", Nobody, p.signInWithToken)
	handle("POST /logout", Nobody, p.signOut)
	handle("GET /preferences", Nobody, p.preferences)
	handle("GET /{$}", Viewer, p.channelsPage)
	handle("GET /live", Viewer, p.livePage)
	handle("GET /messages", Viewer, p.factPage(pageMessages))
	handle("GET /jobs", Viewer, p.factPage(pageJobs))
	handle("GET /explain", Viewer, p.explainPage)
	handle("GET /channels/{channel}", Viewer, p.releasePage)
	handle("GET /channels/{channel}/services/{service}", Viewer, p.releasePage)
	handle("GET /channels/{channel}/history", Viewer, p.historyPage)
	handle("GET /channels/{channel}/releases/{release}", Viewer, p.downloadReport)
	handle("GET /channels/{channel}/say/{input}", Operator, p.askSay)
	handle("POST /channels/{channel}/say/{input}", Operator, p.sendInput)
	handle("GET /channels/{channel}/override/{gate}", Admin, p.askOverride)
	handle("POST /channels/{channel}/override/{gate}", Admin, p.override)
	handle("GET /channels/{channel}/undo/{revision}", Admin, p.askUndo)
	handle("POST /channels/{channel}/undo/{revision}", Admin, p.undo)
	handle("GET /create", Operator, p.askChannel)
	handle("POST /create", Operator, p.saveChannel)
	handle("GET /channels/{channel}/edit", Operator, p.askChannel)
	handle("POST /channels/{channel}/edit", Operator, p.saveChannel)
	handle("GET /channels/{channel}/begin", Operator, p.askBegin)
	handle("POST /channels/{channel}/begin", Operator, p.beginRelease)
	handle("POST /channels/{channel}/stop", Operator, p.stopWait)
	handle("GET /channels/{channel}/move/{kind}", Operator, p.askMove)
	handle("POST /channels/{channel}/move/{kind}", Operator, p.moveByHand)
	handle("POST "+alertsPath, Operator, p.alerts)
	if p.cfg.metrics != nil {
		mux.Handle("GET /metrics", p.allow(Viewer, p.cfg.metrics.ServeHTTP))
	}
	if p.cfg.login != nil {
		handle("GET /login/with", Nobody, p.beginLogin)
		handle("GET /login/back", Nobody, p.endLogin)
	}
	handle("/", Viewer, func(w http.ResponseWriter, r *http.Request) { p.fail(w, r, http.StatusNotFound, "error.missing") })
	return p.guarded(mux)
}

// requestTimeout bounds the time to answer a request, also while Nacos is unavailable.
const requestTimeout = 15 * time.Second

// allow admits users with at least the role least. It redirects users that are not signed in to
// the sign-in page.
func (p *Panel) allow(least Role, h http.HandlerFunc) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		u := userOf(r)
		switch {
		case u.role >= least && r.URL.Path == "/live":
			h(w, r)
		case u.role >= least:
			if !p.readForm(w, r) {
				return
			}
			ctx, cancel := context.WithTimeout(r.Context(), requestTimeout)
			defer cancel()
			h(w, r.WithContext(ctx))
		case u.role > Nobody:
			p.audit(r, "refused")
			p.fail(w, r, http.StatusForbidden, "error.role")
		case r.Method == http.MethodGet && r.Header.Get("Authorization") == "" && r.URL.Path != "/live" && r.URL.Path != "/metrics":
			if r.Header.Get("Sec-Fetch-Site") == "cross-site" {
				p.again(w, r)
				return
			}
			http.Redirect(w, r, "/login?back="+url.QueryEscape(r.URL.RequestURI()), http.StatusSeeOther)
		default:
			http.Error(w, "sign in first", http.StatusUnauthorized)
		}
	})
}

// again makes the browser repeat the request, because browsers do not send the session cookie with
// a link from another site.
func (p *Panel) again(w http.ResponseWriter, r *http.Request) {
	p.continueAt(w, inside(r.URL.RequestURI()))
}

func (p *Panel) continueAt(w http.ResponseWriter, where string) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = w.Write([]byte(p.views[languages[0]].render("continue", where)))
}

func (p *Panel) static(files http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Cache-Control", "private, max-age=3600")
		files.ServeHTTP(w, r)
	})
}

// page is the data of the layout.
type page struct {
	Title   string
	Here    string // the selected entry of the navigation
	Channel string
	Main    template.HTML
	Live    string // address of the live updates; "": there are none
	User    string
	Role    Role
	Open    bool
	Theme   string
	Back    string // address of this page, for links that return to it
}

// show writes a page. It renders the template name with data and inserts the result into the
// layout.
func (p *Panel) show(w http.ResponseWriter, r *http.Request, status int, name string, data any, pg page) {
	v := p.views[languageOf(r)]
	u := userOf(r)
	pg.Main = v.render(name, data)
	pg.User, pg.Role, pg.Open, pg.Theme = u.name, u.role, p.open(), themeOf(r)
	pg.Back = "/"
	if r.Method == http.MethodGet {
		pg.Back = r.URL.RequestURI()
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(v.render("layout", pg))) // the client may have disconnected
}

// failure is an error page.
type failure struct {
	Text   string
	Detail string // the original error, in English
	Since  []string
	Back   string
}

// fail writes an error page.
func (p *Panel) fail(w http.ResponseWriter, r *http.Request, status int, text string) {
	p.failWith(w, r, status, failure{Text: text})
}

func (p *Panel) failWith(w http.ResponseWriter, r *http.Request, status int, f failure) {
	v := p.views[languageOf(r)]
	if f.Text != "" {
		f.Text = v.say(f.Text)
	}
	p.show(w, r, status, "failure", f, page{Title: v.say("error.title")})
}

const themeCookie = "bluegreen_theme"

func themeOf(r *http.Request) string {
	if c, err := r.Cookie(themeCookie); err == nil && (c.Value == "light" || c.Value == "dark") {
		return c.Value
	}
	return ""
}

const preferenceLife = 365 * 24 * time.Hour

// preferences stores the language and the theme in cookies.
func (p *Panel) preferences(w http.ResponseWriter, r *http.Request) {
	for name, cookie := range map[string]string{"lang": languageCookie, "theme": themeCookie} {
		if value := r.FormValue(name); value != "" && len(value) < 16 {
			p.setCookie(w, r, cookie, url.QueryEscape(value), preferenceLife, http.SameSiteLaxMode)
		}
	}
	http.Redirect(w, r, inside(r.FormValue("back")), http.StatusSeeOther)
}

// inside returns back if it is a path of the panel, and "/" otherwise. It prevents redirects to
// other sites.
func inside(back string) string {
	u, err := url.Parse(back)
	if err != nil || u.IsAbs() || u.Host != "" || !strings.HasPrefix(back, "/") || strings.HasPrefix(back, "//") || strings.Contains(back, `\`) {
		return "/"
	}
	return u.RequestURI()
}

// freshFor is how long a page waits for new data.
const freshFor = 5 * time.Second

// fresh returns a snapshot with the data that the page needs, at most three poll intervals old.
// After freshFor, it returns the latest snapshot.
func (p *Panel) fresh(ctx context.Context, k key, enough func(*snapshot) bool) *snapshot {
	for _, s := range k.subjects() {
		p.poller.want(s)
	}
	ctx, cancel := context.WithTimeout(ctx, freshFor)
	defer cancel()
	oldest := time.Now().Add(-3 * p.cfg.poll)
	return p.poller.get(ctx, func(s *snapshot) bool {
		return s.began.After(oldest) && (s.problem != "" || enough == nil || enough(s))
	})
}
