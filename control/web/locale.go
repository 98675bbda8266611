package web

import (
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"net/http"
	"time"

	"golang.org/x/text/language"

	"github.com/bluegreen-go/bluegreen/control/plan"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

//go:embed text templates static
var files embed.FS

// words contains the texts of one language.
type words struct {
	Lang     string // language code for HTML
	texts    map[string]string
	messages []translation
}

// languages are the languages of the panel, with the default first.
var (
	languages = []string{"en", "zh"}
	matcher   = language.NewMatcher([]language.Tag{language.English, language.Chinese})
)

func loadWords(lang string) (*words, error) {
	text, err := files.ReadFile("text/" + lang + ".json")
	if err != nil {
		return nil, err
	}
	w := &words{Lang: lang}
	if err := json.Unmarshal(text, &w.texts); err != nil {
		return nil, fmt.Errorf("text/%s.json: %w", lang, err)
	}
	if lang != languages[0] {
		w.messages, err = loadTranslations(lang)
	}
	return w, err
}

const languageCookie = "bluegreen_lang"

// languageOf returns the language that the user has chosen, or the preferred one of the browser.
func languageOf(r *http.Request) string {
	chosen := ""
	if c, err := r.Cookie(languageCookie); err == nil {
		chosen = c.Value
	}
	_, i := language.MatchStrings(matcher, chosen, r.Header.Get("Accept-Language"))
	return languages[i]
}

// say returns a text, formatted with args. It returns the name if the text is missing. If the
// first argument is 1, it prefers the text NAME.one.
func (w *words) say(name string, args ...any) string {
	text, ok := w.texts[name]
	if !ok {
		return name
	}
	if len(args) == 0 {
		return text
	}
	if args[0] == 1 {
		text = cmp.Or(w.texts[name+".one"], text)
	}
	return fmt.Sprintf(text, args...)
}

func (w *words) color(c sdk.Color) string { return w.say("color." + c.String()) }

// step describes a step.
func (w *words) step(s plan.Step) string {
	switch s.Kind {
	case plan.Share:
		return w.say("step.share", view.Percent(s.Share, sdk.Blue), view.Percent(s.Share, sdk.Green))
	case plan.Activate, plan.Finish:
		return w.say("step." + string(s.Kind))
	case plan.DeployTo:
		if s.Phase == plan.Restoring {
			return w.say("step.restore", w.color(s.Color))
		}
	case plan.Person:
		if s.Phase == plan.Verifying {
			return w.say("step.accept", w.color(s.Color))
		}
	}
	return w.say("step."+string(s.Kind), w.color(s.Color))
}

// took formats a measured duration.
func took(d time.Duration) string {
	if d == 0 {
		return "–"
	}
	return d.Round(time.Second / 10).String()
}

// moment renders a time in UTC. The browser converts it to the user's time zone.
func (w *words) moment(t time.Time) template.HTML {
	if t.IsZero() {
		return "–"
	}
	t = t.UTC()
	return template.HTML(fmt.Sprintf(`<time datetime="%s">%s UTC</time>`, t.Format(time.RFC3339), t.Format("2006-01-02 15:04:05"))) //nolint:gosec // made of a time alone
}
