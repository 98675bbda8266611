package messagetest

import (
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

var loadChinese = sync.OnceValues(func() (formats map[string]string, err error) {
	root, err := findRoot()
	if err != nil {
		return nil, err
	}
	data, err := os.ReadFile(filepath.Join(root, "internal/control/panel/i18n/text/messages.zh.json"))
	if err != nil {
		return nil, err
	}
	return formats, json.Unmarshal(data, &formats)
})

// Chinese returns a message as the Chinese panel shows it.
func Chinese(t testing.TB, m message.Message) string {
	t.Helper()
	formats, err := loadChinese()
	if err != nil {
		t.Fatal(err)
	}
	text, _ := m.Translate(formats)
	return text
}

var (
	commandPattern = regexp.MustCompile(`bluegreen( [\w.=-]+)+`)
	englishPattern = regexp.MustCompile(`\b[a-z]{2,}( [a-z]+)+\b`)
)

// FindEnglish returns each run of two or more English words in a text, outside of commands.
func FindEnglish(text string) []string {
	return englishPattern.FindAllString(commandPattern.ReplaceAllString(text, "|"), -1)
}

// WantChinese fails unless the translation of a message contains each part, and has no English outside of these parts.
func WantChinese(t testing.TB, m message.Message, parts ...string) {
	t.Helper()
	got := Chinese(t, m)
	rest := got
	for _, part := range parts {
		if !strings.Contains(got, part) {
			t.Errorf("got %q for %q, want %q in it", got, m, part)
		}
		rest = strings.ReplaceAll(rest, part, "|")
	}
	if found := FindEnglish(rest); len(found) > 0 {
		t.Errorf("got the English words %q in %q", found, got)
	}
}
