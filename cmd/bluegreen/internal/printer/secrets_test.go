package printer

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
)

func TestEncodedPlanHasNoSecrets(t *testing.T) {
	const text = "url: https://ci:pw0@ci/pw0"
	rec := &record.Record{Plan: text}
	for _, result := range []any{rec, &status.Board{Release: rec}, &status.Board{}} {
		var out strings.Builder
		if err := (&Printer{Stdout: &out, Format: JSON}).Encode(result); err != nil || strings.Contains(out.String(), "pw0") || rec.Plan != text {
			t.Errorf("got %v and %s, want no secret and an unchanged record", err, &out)
		}
	}
}
