package lint

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

func TestOnlyAGrowingBacklogIsAProblem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		found, err := lintBacklogs(t.Context(), map[string]string{"empty": "order", "growing": "order", "still": "order"}, func(_ context.Context, group string) (int64, error) {
			return map[string]int64{"growing": time.Now().Unix(), "still": 5}[group], nil
		})
		if err != nil || len(found) != 2 || found[0].Severity != store.SeverityProblem || found[1].Severity != store.SeverityNotice {
			t.Errorf("got %v, %v; want a problem and a notice", found, err)
		}
	})
}
