package sdk

import (
	"os"
	"regexp"
	"slices"
	"testing"
)

func TestVersionIsThatOfTheChangelog(t *testing.T) {
	text, err := os.ReadFile("../CHANGELOG.md")
	var headings []string
	for _, m := range regexp.MustCompile(`(?m)^## (\S+)`).FindAllSubmatch(text, -1) {
		headings = append(headings, string(m[1]))
	}
	if err != nil || len(headings) == 0 {
		t.Fatalf("got the error %v, want the versions of the changelog", err)
	}
	if headings[0] != "Unreleased" && headings[0] != Version || slices.Contains(headings[1:], Version) {
		t.Errorf("version.go has %s and the changelog has %q; want the number of its first section", Version, headings)
	}
}

func TestReportHasTheVersionOfTheSDK(t *testing.T) {
	withReportingClient(t, 0, func(t *testing.T, _ *testClient, r *recordingReporter, _ *blockingPart) {
		if got, _ := r.last(t); got.SDK != Version {
			t.Errorf("got %+v, want the version %s", got, Version)
		}
	})
}
