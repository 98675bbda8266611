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
	Title           string
	NavEntry        string // the selected entry of the navigation
	Channel         string
	MainContent     template.HTML
	StreamURL       string // address of the live updates; "": there are none
	User            string
	Role            auth.Role
	IsLoginDisabled bool
	Theme           string
	ReturnURL       string // address of this page, for links that return to it
}

// Show writes a page. It renders the template name with data and inserts the result into the
// layout.
func (pw *Writer) Show(w http.ResponseWriter, r *http.Request, status int, name string, data any, layout Layout) {
	v := pw.Views(r)
	u := auth.UserFromRequest(r)
	layout.MainContent = v.Render(name, data)
	layout.User, layout.Role, layout.IsLoginDisabled, layout.Theme = u.Name, auth.RoleFromRequest(r), pw.isLoginDisabled, requestTheme(r)
	layout.ReturnURL = "/"
	if r.Method == http.MethodGet {
		layout.ReturnURL = r.URL.RequestURI()
	}
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.WriteHeader(status)
	_, _ = w.Write([]byte(v.Render("layout", layout))) // the client may have disconnected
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
