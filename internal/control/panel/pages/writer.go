package pages

import (
	"html/template"
	"net/http"
	"net/url"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/i18n"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/render"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// Writer writes pages in the language of the request. It is safe for concurrent use.
type Writer struct {
	views           map[string]*render.Views // by language
	store           *store.Store             // knows the names of the channels, for a mistyped one
	isLoginDisabled bool
}

// NewWriter loads the templates and texts of all languages.
func NewWriter(s *store.Store, isWithoutLogin bool) (*Writer, error) {
	views, err := render.Load()
	if err != nil {
		return nil, err
	}
	return &Writer{views, s, isWithoutLogin}, nil
}

// Views returns the views in the language of the request.
func (pw *Writer) Views(r *http.Request) *render.Views { return pw.views[i18n.RequestLanguage(r)] }

// Layout is the data around the content of a page.
type Layout struct {
	Title              string
	NavEntry           string // the selected entry of the navigation
	Channel            string
	MainContent        template.HTML
	UpdatesURL         string // address of the live updates; "": there are none
	ReloadsAfterOutage bool   // the page has no content, and loads again when Nacos is available
	IsFormResult       bool   // the page answers a form
	IsRefusal          bool   // the page replaces the one that the user has asked for
	User               string
	Role               auth.Role
	RoleText           string
	IsLoginDisabled    bool
	StaticVersion      string
	Theme              string
	ReturnURL          string // address of this page, for links that return to it
}

// Show writes a page. It renders the template name with data and inserts the result into the
// layout.
func (pw *Writer) Show(w http.ResponseWriter, r *http.Request, status int, name string, data any, layout Layout) {
	v := pw.Views(r)
	u := auth.UserFromRequest(r)
	layout.MainContent = v.Render(name, data)
	layout.User, layout.Role, layout.IsLoginDisabled, layout.Theme = u.Name, auth.RoleFromRequest(r), pw.isLoginDisabled, requestTheme(r)
	layout.RoleText, layout.StaticVersion = describeRole(v, u), staticVersion()
	layout.ReturnURL, layout.IsFormResult = PagePath(r), r.Method == http.MethodPost
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(v.Render("layout", layout))) // the client may have disconnected
}

// PagePath returns the path of the page that a request belongs to. For a form, that is the page with the form.
func PagePath(r *http.Request) string {
	if r.Method != http.MethodPost {
		return r.URL.RequestURI()
	}
	if from, err := url.Parse(r.Referer()); err == nil && from.Host == r.Host {
		return SafeRedirectPath(from.RequestURI())
	}
	return "/"
}

// describeRole says what a user may do, and in which channels.
func describeRole(v *render.Views, u auth.User) string {
	if u.Role == auth.NoRole {
		return ""
	}
	text := v.Text("role." + u.Role.String())
	for _, g := range u.Grants {
		if role, channels := g.Limited(); role > u.Role {
			text = v.Text("role.limited", text, role.String(), strings.Join(channels, ", "))
		}
	}
	return text
}

// WriteRefreshRedirect writes a page that loads another one. Unlike a redirect from another site, this makes
// the browser send the session cookie.
func (pw *Writer) WriteRefreshRedirect(w http.ResponseWriter, path string) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = w.Write([]byte(pw.views[i18n.Languages[0]].Render("continue", path)))
}

// SafeRedirectPath returns back if it is a path of the panel, and "/" otherwise. It prevents redirects to
// other sites.
func SafeRedirectPath(back string) string {
	u, err := url.Parse(back)
	if err != nil || u.IsAbs() || u.Host != "" || !strings.HasPrefix(back, "/") || strings.HasPrefix(back, "//") || strings.Contains(back, `\`) {
		return "/"
	}
	return u.RequestURI()
}
