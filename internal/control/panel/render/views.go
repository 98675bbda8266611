package render

import (
	"bytes"
	"embed"
	"fmt"
	"html/template"
	"net/url"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/i18n"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/live"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/sdk"
)

//go:embed templates
var templateFiles embed.FS

// Views are the templates in one language.
type Views struct {
	*i18n.Catalog
	Templates *template.Template
}

// Load returns the views by language.
func Load() (map[string]*Views, error) {
	all := map[string]*Views{}
	for _, lang := range i18n.Languages {
		w, err := i18n.Load(lang)
		if err != nil {
			return nil, err
		}
		v := &Views{Catalog: w}
		v.Templates, err = template.New(lang).Funcs(template.FuncMap{
			"t": w.Text, "time": i18n.Time, "color": w.Color, "path": url.PathEscape,
			"message": w.Message, "translate": w.Translate, "times": i18n.WithTimes, "duration": v.formatDuration,
			"error": message.OfError, "stored": reader.Stored, "line": w.Line,
			"reason": describeReason,
			"rowid":  rowID, "tab": newSelectedTab, "move": v.MoveTitle, "moveeffect": v.moveEffect, "blocked": v.blockerTitle,
			"both": func() []sdk.Color { return sdk.Colors[:] }, "add": func(a, b int) int { return a + b },
		}).ParseFS(templateFiles, "templates/*.html")
		if err != nil {
			return nil, err
		}
		all[lang] = v
	}
	return all, nil
}

// Render executes a template. Tests check that the data fits the templates. If it does not, the
// page shows the error.
func (v *Views) Render(name string, data any) template.HTML {
	var b bytes.Buffer
	if err := v.Templates.ExecuteTemplate(&b, name, data); err != nil {
		return template.HTML("<p>" + template.HTMLEscapeString(fmt.Sprintf("%s: %v", name, err)) + "</p>") //nolint:gosec // escaped
	}
	return template.HTML(b.String()) //nolint:gosec // html/template has escaped it
}

// renderFragment renders the template name as a fragment. The root element of the template has the same id.
func (v *Views) renderFragment(name string, data any) live.Fragment {
	return live.Fragment{ID: name, HTML: v.Render(name, data)}
}

// rowsPlaceholder is the placeholder for the rows while the rest of the fragment is rendered.
const rowsPlaceholder = "<!-- rows -->"

// tableData is the data of a template with rows.
type tableData[D any] struct {
	Rows template.HTML
	Data D
}

// renderTable renders a fragment with rows. It renders each row with the template name-row. id returns
// the id of the row's element.
func renderTable[D, R any](v *Views, name string, data D, rows []R, id func(R) string) live.Fragment {
	frame := v.Render(name, tableData[D]{Rows: rowsPlaceholder, Data: data})
	f := live.Fragment{ID: name, HTMLWithoutRows: frame, Rows: make([]live.Fragment, len(rows))}
	var b strings.Builder
	for i, r := range rows {
		f.Rows[i] = live.Fragment{ID: id(r), HTML: v.Render(name+"-row", r)}
		b.WriteString(string(f.Rows[i].HTML))
	}
	f.HTML = template.HTML(strings.Replace(string(frame), rowsPlaceholder, b.String(), 1)) //nolint:gosec // html/template has escaped both
	return f
}

// rowID returns the id of the HTML element for a named object.
func rowID(kind, name string) string { return kind + "-" + url.PathEscape(name) }

// selectedTab is the selected tab of a channel's page.
type selectedTab struct{ Channel, Tab string }

func newSelectedTab(channel, name string) selectedTab { return selectedTab{channel, name} }

// ChannelPath returns the path of a channel's page.
func ChannelPath(channel string) string { return "/channels/" + url.PathEscape(channel) }
