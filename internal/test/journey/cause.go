package journey

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// examplePattern matches a line of `bluegreen status`. Its groups are the service and the ID.
var examplePattern = regexp.MustCompile(`(?m)^example: [\d-]{10} [\d:]{8} \S+, (\S+)/blue on \S+ \(pid \d+\), log ID ([0-9a-f]{32})$`)

// expectCauseInLog goes the way of the emergency page, from an abort to the error of the last service.
func (j *Journey) expectCauseInLog() {
	j.t.Helper()
	const errorText = "this version is broken"
	service := j.chain[len(j.chain)-1].Name
	status, _ := j.command(j.t.Context(), "bluegreen", "status", channel, "-v").Output() // the exit code repeats the status
	brief, _ := j.command(j.t.Context(), "bluegreen", "status", channel).Output()
	report, err := j.command(j.t.Context(), "bluegreen", "report", channel).Output()
	j.must(err)
	examples := examplePattern.FindAllStringSubmatch(string(status), -1)
	cause := regexp.MustCompile(`(?m)^cause: ` + service + `\b.* fail(s|ed) on blue.*; commonest status: \S+$`).Find(status)
	if cause == nil || len(examples) == 0 || strings.Contains(string(status), errorText) {
		j.t.Fatalf("got the status\n%swant a cause in %s with examples, and no text of an error", status, service)
	}
	j.t.Logf("%s", cause)
	for _, example := range examples {
		id := example[2]
		if !strings.Contains(string(report), id) || !j.hasLogLine("*"+example[1]+"@blue", id, errorText) {
			j.t.Errorf("%s: want the ID in the report, and with the error in the log of the process", example[0])
		}
	}
	if strings.Count(string(brief), "\n") != 5 || !strings.Contains(string(brief), examples[0][0]) {
		j.t.Errorf("got the status\n%swant five lines with the first example", brief)
	}
	j.await("apply prints the first example", func() error {
		if !j.hasLogLine("apply", "cause: ", examples[0][0]) {
			return fmt.Errorf("its output lacks %s", examples[0][2])
		}
		return nil
	})
}

// hasLogLine reports whether one line has all texts, in a log whose name matches the pattern.
func (j *Journey) hasLogLine(pattern string, texts ...string) bool {
	names, err := filepath.Glob(j.path(pattern + ".log"))
	j.must(err)
	for _, name := range names {
		log, err := os.ReadFile(name)
		j.must(err)
		for line := range strings.Lines(string(log)) {
			if !slices.ContainsFunc(texts, func(text string) bool { return !strings.Contains(line, text) }) {
				return true
			}
		}
	}
	return false
}
