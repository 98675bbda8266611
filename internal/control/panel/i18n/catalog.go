package i18n

import (
	"cmp"
	"embed"
	"encoding/json"
	"fmt"
	"html/template"
	"net/http"
	"strings"

	"golang.org/x/text/language"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

//go:embed text
var textFiles embed.FS

// Catalog contains the texts of one language. The panel's own texts have names, and are in
// text/LANG.json. Risks, blockers and other messages of the packages in control have codes. Their English
// is in the code, and their translations are in text/messages.LANG.json.
type Catalog struct {
	Lang     string            // language code for HTML
	Messages map[string]string // formats by code, see [message.Message.Translate]; nil for English
	texts    map[string]string // by name
}

// Languages are the languages of the panel, with the default first.
var (
	Languages       = []string{"en", "zh"}
	languageMatcher = language.NewMatcher([]language.Tag{language.English, language.Chinese})
)

// Load returns the catalog of one of [Languages].
func Load(lang string) (c *Catalog, err error) {
	c = &Catalog{Lang: lang}
	if c.texts, err = readTexts("text/" + lang + ".json"); err == nil && lang != Languages[0] {
		c.Messages, err = readTexts("text/messages." + lang + ".json")
	}
	return c, err
}

func readTexts(path string) (texts map[string]string, err error) {
	data, err := textFiles.ReadFile(path)
	if err != nil {
		return nil, err
	}
	if err := json.Unmarshal(data, &texts); err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return texts, nil
}

// LanguageCookie is the name of the cookie with the language that the user has chosen.
const LanguageCookie = "bluegreen_lang"

// RequestLanguage returns the language that the user has chosen, or the preferred one of the browser.
func RequestLanguage(r *http.Request) string {
	chosen := ""
	if cookie, err := r.Cookie(LanguageCookie); err == nil {
		chosen = cookie.Value
	}
	_, i := language.MatchStrings(languageMatcher, chosen, r.Header.Get("Accept-Language"))
	return Languages[i]
}

// Text returns a text, formatted with args. It returns the name if the text is missing. If the
// first argument is 1, it prefers the text NAME.one.
func (c *Catalog) Text(name string, args ...any) string {
	text, ok := c.texts[name]
	if !ok {
		return name
	}
	if len(args) == 0 {
		return text
	}
	if args[0] == 1 {
		text = cmp.Or(c.texts[name+".one"], text)
	}
	return fmt.Sprintf(text, args...)
}

// Translate returns a message as plain text in the language of the catalog.
func (c *Catalog) Translate(m message.Message) string {
	text, _ := m.Translate(c.Messages)
	return text
}

// Message renders a message in the language of the catalog. It marks a message without a translation
// as English, for screen readers.
func (c *Catalog) Message(m message.Message) template.HTML {
	return c.render(m.Translate(c.Messages))
}

// Line is like [Catalog.Message], but joins the lines of the text.
func (c *Catalog) Line(m message.Message) template.HTML {
	text, isTranslated := m.Translate(c.Messages)
	return c.render(joinLines(text), isTranslated)
}

// ErrorLine returns an error as one line of plain text in the language of the catalog.
func (c *Catalog) ErrorLine(err error) string { return joinLines(c.Translate(message.OfError(err))) }

func joinLines(text string) string { return strings.Join(strings.Fields(text), " ") }

func (c *Catalog) render(text string, isTranslated bool) template.HTML {
	out := string(WithTimes(text))
	if !isTranslated && text != "" && c.Lang != Languages[0] {
		out = `<span lang="en">` + out + "</span>"
	}
	return template.HTML(out) //nolint:gosec // escaped
}

// Color returns the name of a colour.
func (c *Catalog) Color(color sdk.Color) string { return c.Text("color." + color.String()) }
