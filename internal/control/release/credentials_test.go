package release

import (
	"bytes"
	"errors"
	"log/slog"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
)

func TestPlanWithACredentialBeginsOnlyAsAWayOut(t *testing.T) {
	planOf := func(release, version, command string) string {
		return "apiVersion: bluegreen/v1\nchannel: checkout\nfirst: blue\nidle: true\nramp: {steps: []}\nrelease: " + release +
			"\ndeploy: {command: '" + command + "', versions: {order: " + version + "}}\n"
	}
	const leaking = "DB_PASSWORD=S3CRET ./deploy.sh"
	for name, c := range map[string]struct {
		before    func(*testing.T, *Runner) // follows the release r1 of order v2
		version   string
		isFix     bool
		isRefused bool
	}{
		"a new release": {before: runToItsEnd, version: "v3", isRefused: true},
		"a fix":         {before: runToItsEnd, version: "v3", isFix: true},
		"a revert":      {before: runToItsEnd, version: "v1"},
		"a replacement": {before: func(t *testing.T, r *Runner) {
			if _, err := r.Submit(t.Context(), "checkout", record.Pause, ""); err != nil {
				t.Fatal(err)
			}
		}, version: "v3"},
	} {
		t.Run(name, func(t *testing.T) {
			withCluster(t, func(t *testing.T, w *testCluster) {
				if _, err := w.newRunner().Begin(t.Context(), planOf("r1", "v2", "none")); err != nil {
					t.Fatal(err)
				}
				c.before(t, w.newRunner())
				var log bytes.Buffer
				r, text := w.newRunner(WithLogger(slog.New(slog.NewTextHandler(&log, nil)))), planOf("r2", c.version, leaking)
				begin := r.Replace
				if c.isFix {
					begin = r.Fix
				} else if preview, err := r.PreviewBegin(t.Context(), text, ""); err != nil || len(preview.Refusals) > 0 != c.isRefused {
					t.Errorf("got the preview %+v and %v, want a refusal: %v", preview, err, c.isRefused)
				}
				_, err := begin(t.Context(), text, "")
				said := log.String()
				if err != nil {
					said = err.Error()
				}
				stored, _ := r.Get(t.Context(), "checkout")
				if errors.Is(err, record.ErrIllegal) != c.isRefused || (stored.Release() == "r1") != c.isRefused || !strings.Contains(said, "deploy.command contains a credential") {
					t.Errorf("got %v, release %s and %q, want a refusal: %v", err, stored.Release(), said, c.isRefused)
				}
			})
		})
	}
}

func runToItsEnd(t *testing.T, r *Runner) {
	t.Helper()
	if rec, err := r.Run(t.Context(), "checkout"); err != nil || rec.State.Status != record.Completed {
		t.Fatalf("got %v and %v, want a completed release", rec, err)
	}
}
