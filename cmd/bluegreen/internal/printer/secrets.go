package printer

import (
	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/status"
)

// withoutSecrets returns a result without the secrets of its stored plan.
func withoutSecrets(result any) any {
	switch r := result.(type) {
	case *record.Record:
		return r.ForDisplay()
	case *status.Board:
		shown := *r
		shown.Release = r.Release.ForDisplay()
		return &shown
	}
	return result
}
