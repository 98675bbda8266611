package stories

import (
	"regexp"
	"strings"
	"testing"
)

var (
	// waitOfApply matches the lines of apply about a wait: the number of its step, and its reasons.
	waitOfApply = regexp.MustCompile(`(?m)apply/\d+: … step (\d+) .*\n((?:.*apply/\d+:     (?:until|waits for): .*\n)+)`)
	reasonLine  = regexp.MustCompile(`(?m):     (until|waits for): (.*?)(?:, in \d\S*)?$`)
	// lookOfColleague matches all from the colleague's status to the end of the Chinese panel.
	lookOfColleague = regexp.MustCompile(`--by colleague\n((?s:.*?))\$ bluegreen panel \(en\)\n((?s:.*?))\$ bluegreen panel \(zh\)\n((?:.* panel/.*\n)*)`)
	// englishInPanel matches a Chinese page with a text that is marked as English, or with four English words in a row.
	englishInPanel = regexp.MustCompile(`panel/\d+1: .*(\[en\]|\b[a-z]+ [a-z]+ [a-z]+ [a-z]+\b).*`)
	linesOfApply   = regexp.MustCompile(`(?m)^.* apply/\d+: .*\n`)
	// processBlocker matches the process and the detail of a blocker. The panel words its kind differently.
	processBlocker = regexp.MustCompile(`^\S+/\w+ (?:(\S+:\d+) (?:\[\S+\] )?)?\S+ (.*)`)
)

// checkDisplays fails if status or the panel lack a reason that apply has printed for a wait, or if the Chinese panel
// has English. It returns the number of blockers that it has compared.
func checkDisplays(t *testing.T, journal string) (blockers int) {
	t.Helper()
	if line := englishInPanel.FindString(journal); line != "" {
		t.Errorf("the Chinese panel has an English text: %s", line)
	}
	for _, at := range waitOfApply.FindAllStringSubmatchIndex(journal, -1) {
		step, reasons := journal[at[2]:at[3]], journal[at[4]:at[5]]
		look := lookOfColleague.FindStringSubmatchIndex(journal[at[1]:])
		if look == nil {
			t.Fatalf("got no displays after\n%s", reasons)
		}
		part := func(i int) string { return journal[at[1]:][look[2*i]:look[2*i+1]] }
		if isOver := linesOfApply.MatchString(part(1)+part(2)) || !strings.Contains(part(1), "step "+step+" of"); isOver {
			continue // the release has moved on while the colleague has read
		}
		status, english, chinese := part(1), part(2), part(3)
		for _, m := range reasonLine.FindAllStringSubmatch(reasons, -1) {
			inPanel, inChinese := []string{m[2]}, "等待："
			if p := processBlocker.FindStringSubmatch(m[2]); p != nil && m[1] == "waits for" {
				inPanel, inChinese = p[1:], p[1]
				blockers++
			} else if count, isOmitted := strings.CutSuffix(m[2], " more blockers"); isOmitted {
				inPanel, inChinese = []string{"and " + count + " more"}, "另外还有 "+count+" 个"
			}
			if !strings.Contains(status, m[1]+": "+m[2]) || !containsAll(english, inPanel) || !strings.Contains(chinese, inChinese) {
				t.Errorf("want %q in each display; got\n%s%s%s", m[2], status, english, chinese)
			}
		}
	}
	return blockers
}

func containsAll(text string, parts []string) bool {
	for _, part := range parts {
		if !strings.Contains(text, part) {
			return false
		}
	}
	return true
}
