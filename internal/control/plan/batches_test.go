package plan_test

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

func TestBatchSettingsAreValidated(t *testing.T) {
	for deploy, want := range map[string]string{
		"{command: x, batches: {}}":                                  "",
		"{command: x, batches: {sizes: doubling, alive: 25%}}":       "",
		"{url: 'http://x', batches: {sizes: [1, 5, 25%], alive: 2}}": "",
		"{manual: true, batches: {}}":                                "line 5: deploy.batches: invalid document: batches need deploy.command or deploy.url",
		"{command: x, batches: {sizes: [1, 0]}}":                     "line 5: deploy.batches: invalid document: sizes: each batch must have at least one process",
		"{command: x, batches: {sizes: fast}}":                       `line 5: deploy.batches.sizes: invalid document: sizes: "fast" is not a number of processes (for example 3 or 25%), or doubling`,
		"{command: x, batches: {alive: 120%}}":                       `line 5: deploy.batches.alive: invalid document: "120%" is not a number of processes`,
		"{command: x, batches: {size: 1}}":                           "size",
	} {
		_, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: " + deploy + "\n")
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", deploy, err, want)
		}
	}
}
