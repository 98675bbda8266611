package status

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestReportLinksToTracesAndEscapesTheCause(t *testing.T) {
	r := &Report{Cause: &cause.Cause{Service: "order", Operation: "GET /<i>", Color: sdk.Blue, Examples: []cause.Example{
		{Host: "<i>", ID: "a1", Trace: cause.Sampled, Link: "https://traces.example/a1"},
	}}}
	if got := r.Markdown(); !strings.Contains(got, "trace a1](<https://traces.example/a1>)") || strings.Count(got, "&lt;i&gt;") != 2 {
		t.Errorf("got\n%swant a link, and the route and the host as text", got)
	}
}
