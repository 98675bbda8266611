package versionset

import (
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk/line"
)

func TestDescribeRevisionIncludesTheProblem(t *testing.T) {
	for problem, want := range map[string]string{
		"":        "follows revision 3 of the version sets of spark, but the newest revision is 4",
		"is gone": "follows revision 3 of the version sets of spark, but the newest revision is 4; is gone",
	} {
		p := Process{Follows: 3, Problem: problem}
		if got := p.describeRevision(&line.Line{Name: "spark", Revision: 4}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
