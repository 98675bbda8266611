package versionsets

import (
	"errors"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/internal/control/versionset"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// TestStepIsPrintedBeforeAllProcessesFollow: a published step is printed even if some processes do not follow yet.
// The JSON form has only the error, because the output is one document.
func TestStepIsPrintedBeforeAllProcessesFollow(t *testing.T) {
	now, late := &line.Line{Name: "spark", Revision: 5, Current: "3.5", Percent: 100}, &versionset.HeldError{}
	for _, tt := range []struct {
		err    error
		output string
		want   string
	}{
		{nil, "", "spark  revision 5  all new units of work use 3.5\n"},
		{late, "", "spark  revision 5  all new units of work use 3.5\n"},
		{late, "json", ""},
		{errors.New("refused"), "", ""},
	} {
		var out strings.Builder
		p := printer.New(&out, &out, nil)
		p.Format = tt.output
		if err := printStepResult(p, now, tt.err); !errors.Is(err, tt.err) || out.String() != tt.want {
			t.Errorf("%T as %q: printed %q and returned %T, want %q", tt.err, tt.output, out.String(), err, tt.want)
		}
	}
}
