package web

import (
	"bytes"
	"fmt"
	"html/template"
	"net/url"
	"strings"

	"github.com/bluegreen-go/bluegreen/sdk"
)

// views are the templates in one language.
type views struct {
	*words
	all *template.Template
}

func loadViews() (map[string]*views, error) {
	all := map[string]*views{}
	for _, lang := range languages {
		w, err := loadWords(lang)
		if err != nil {
			return nil, err
		}
		t, err := template.New(lang).Funcs(template.FuncMap{
			"t": w.say, "moment": w.moment, "color": w.color, "path": url.PathEscape,
			"message": w.message, "took": took,
			"rowid": rowID, "tab": newTab, "move": w.move, "moveeffect": w.moveEffect, "step": w.step, "blocked": w.blocked, "both": func() []sdk.Color { return sdk.Colors[:] }, "add": func(a, b int) int { return a + b },
		}).ParseFS(files, "templates/*.html")
		if err != nil {
			return nil, err
		}
		all[lang] = &views{w, t}
	}
	return all, nil
}

// render executes a template. Tests check that the data fits the templates. If it does not, the
// page shows the error.
func (v *views) render(name string, data any) template.HTML {
	var b bytes.Buffer
	if err := v.all.ExecuteTemplate(&b, name, data); err != nil {
		return template.HTML("<p>" + template.HTMLEscapeString(fmt.Sprintf("%s: %v", name, err)) + "</p>") //nolint:gosec // escaped
	}
	return template.HTML(b.String()) //nolint:gosec // html/template has escaped it
}

// part renders the template name as a fragment. The root element of the template has the same id.
func (v *views) part(name string, data any) fragment {
	return fragment{id: name, html: v.render(name, data)}
}

// rowsMark is the placeholder for the rows while the rest of the fragment is rendered.
const rowsMark = "<!-- rows -->"

// list is the data of a template with rows.
type list struct {
	Rows template.HTML
	Data any
}

// table renders a fragment with rows. It renders each row with the template name-row. id returns
// the id of the row's element.
func table[R any](v *views, name string, data any, rows []R, id func(R) string) fragment {
	frame := v.render(name, list{Rows: rowsMark, Data: data})
	f := fragment{id: name, frame: frame, rows: make([]fragment, len(rows))}
	var b strings.Builder
	for i, r := range rows {
		f.rows[i] = fragment{id: id(r), html: v.render(name+"-row", r)}
		b.WriteString(string(f.rows[i].html))
	}
	f.html = template.HTML(strings.Replace(string(frame), rowsMark, b.String(), 1)) //nolint:gosec // html/template has escaped both
	return f
}

// rowID returns the id of the HTML element for a named object.
func rowID(kind, name string) string { return kind + "-" + url.PathEscape(name) }

// tab is the selected tab of a channel's page.
type tab struct{ Channel, Tab string }

func newTab(channel, name string) tab { return tab{channel, name} }

// channelPath returns the path of a channel's page.
func channelPath(channel string) string { return "/channels/" + url.PathEscape(channel) }
