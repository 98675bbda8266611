package printer

import (
	"github.com/bluegreen-go/bluegreen/control/run"
	"github.com/bluegreen-go/bluegreen/control/view"
)

// withoutSecrets returns a result without the secrets of its stored plan.
func withoutSecrets(result any) any {
	switch r := result.(type) {
	case *run.Record:
		return r.ForDisplay()
	case *view.Board:
		shown := *r
		shown.Release = r.Release.ForDisplay()
		return &shown
	}
	return result
}
