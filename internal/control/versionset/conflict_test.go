package versionset

import (
	"errors"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

func TestConflictNamesAuthorAndChange(t *testing.T) {
	withCluster(t, func(t *testing.T, w *testCluster) {
		overtaken := Step{nextDocument: func(cur *line.Line, _ sdk.PublishInfo) (*line.Line, error) {
			_, err := w.newOperator("bob", store.WithNote("ticket-7")).Add(t.Context(), "spark", newSet("b"))
			return cur.Clone(), err
		}}
		_, err := w.versionSets.Move(t.Context(), "spark", overtaken)
		if want := "revision 2 by bob (add b: ticket-7)"; !errors.Is(err, sdk.ErrConflict) || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a conflict with %q", err, want)
		}
	})
}
