// Package transcript runs the console blocks of a page of the manual, and compares the output with the page.
package transcript

import (
	"os"
	"regexp"
	"strings"
	"testing"
)

var (
	blockPattern   = regexp.MustCompile("(?s)```console\n(.*?)```")
	commandPattern = regexp.MustCompile(`(?m)^\$ `)
	// figurePattern matches counts above 0, times and durations, but no versions and no shares.
	figurePattern = regexp.MustCompile(`^(\d\d:[\d:]+|[1-9][\d,]*|\d[\d.m]*s;?)$`)
)

// Run calls run for each line of a console block that begins with "$ ". The output that run returns must have
// the lines that the page shows, in their order. Figures other than 0 may differ, and "…" stands for any text.
func Run(t *testing.T, page string, run func(command string) string) {
	t.Helper()
	text, err := os.ReadFile(page)
	blocks := blockPattern.FindAllStringSubmatch(string(text), -1)
	if len(blocks) == 0 {
		t.Fatalf("%s has no console block: %v", page, err)
	}
	for _, block := range blocks {
		for _, step := range commandPattern.Split(block[1], -1)[1:] {
			command, shown, _ := strings.Cut(strings.ReplaceAll(step, "\\\n", ""), "\n")
			output := run(command)
			if t.Logf("$ %s\n%s", command, output); !matches(shown, output) {
				t.Fatalf("%s shows other output:\n%s", page, shown)
			}
		}
	}
}

func matches(shown, output string) bool {
	var lines []string
	for line := range strings.Lines(shown) {
		words := strings.Fields(line)
		for i, word := range words {
			if words[i] = strings.ReplaceAll(regexp.QuoteMeta(word), "…", ".*"); figurePattern.MatchString(word) {
				words[i] = `\d\S*`
			}
		}
		lines = append(lines, "^ *"+strings.Join(words, " +")+" *$")
	}
	return regexp.MustCompile("(?m)" + strings.Join(lines, `(?s:.*)`)).MatchString(output)
}
