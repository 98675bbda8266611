package phrase

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// readSources returns the code of some folders of the repository, with its string literals joined and unescaped.
func readSources(t *testing.T, folders string) string {
	t.Helper()
	var all strings.Builder
	for folder := range strings.FieldsSeq(folders) {
		paths, _ := filepath.Glob(filepath.Join("../../..", folder, "*.go"))
		if len(paths) == 0 {
			t.Fatalf("%s has no code", folder)
		}
		for _, path := range slices.DeleteFunc(paths, func(path string) bool { return strings.HasSuffix(path, "_test.go") }) {
			text, err := os.ReadFile(path)
			if err != nil {
				t.Fatal(err)
			}
			all.Write(text)
		}
	}
	return strings.ReplaceAll(regexp.MustCompile(`"\s*\+\s*"`).ReplaceAllString(all.String(), ""), `\"`, `"`)
}

// A text that is reworded without its pattern would silently become English in the panel.
func TestPatternsHaveTheWordsOfTheirSources(t *testing.T) {
	// Code composes its texts at verbs, at punctuation and at these words.
	seams := regexp.MustCompile(`%\+?[a-z%]|[:;,()]|\bwant\b|sign-in refused|blue and green|blue or green|true or false|list jobs`)
	for folders, formats := range map[string][]message.Format{
		"internal/control/store/internal/*":                                  notes,
		"internal/control/preflight/difference":                              differences,
		"internal/control/status":                                            routing,
		"cmd/bluegreen/internal/jobstatus cmd/*/internal/*/jobs":             jobs,
		"controller/internal/*":                                              pods,
		"sdk internal/rules/condition internal/control/store/internal/lists": rules,
		"internal/control/store/documents internal/control/fleet/roster internal/registry/javarule mq job": damage,
		"sdk sdk/nacos internal/rules/follow": slices.Concat(reports, problemLists),
		"tracing":                             carried,
		"sdk sdk/nacos internal/nacos/* job/nacos internal/control/store/documents cmd/bluegreen/sources": nacos,
		"internal/control/verdict/promquery internal/control/outbound":                                    queries,
		"internal/rocketmq/handover mq/rmq internal/rocketmq/remoting cmd/bluegreen/internal/connect":     slices.Concat(brokers, subscriptions),
		"internal/control/panel/oidc": signIn,
		"internal/input/* sdk internal/rules/condition internal/control/plan/batch */plan": slices.Concat(values, documents),
		"sdk internal/* internal/control/panel/access internal/control/release internal/control/release/internal/* internal/control/store/internal/* internal/control/status internal/control/verdict internal/control/notify": slices.Concat(obstacles, warnings),
	} {
		source := readSources(t, folders)
		for _, f := range formats {
			for _, words := range seams.Split(f.English, -1) {
				if words = strings.TrimSpace(words); strings.Count(words, " ") >= 2 && !strings.Contains(source, words) {
					t.Errorf("%s: %q is not in %s", f.Code, words, folders)
				}
			}
		}
	}
}

func TestNoteKeepsTheReasonOfTheOperator(t *testing.T) {
	formats := map[string]string{"note.with-reason": "%s｜%s", "note.lift": "解除", "note.close-out": "%s下线", "blue": "蓝"}
	for text, want := range map[string]string{
		"lift":                        "解除",
		"lift: close blue: out":       "解除｜close blue: out",
		"close blue: out":             "蓝下线",
		"close blue: out: lift: a\nb": "蓝下线｜lift: a\nb",
		"lift: a\nlift":               "解除｜a\nlift",
		"a later step: lift":          "a later step: lift",
		"":                            "",
	} {
		m := Note(text)
		if got, _ := m.Translate(formats); got != want || m.String() != text {
			t.Errorf("got %q for %q, want %q for %q", got, m, want, text)
		}
	}
}
