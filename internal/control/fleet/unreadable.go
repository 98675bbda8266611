package fleet

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/report/reportread"
)

// WithoutUnreadable removes the blockers that only say that processes are absent, if err names their services as
// unreadable. Those processes may be healthy.
func WithoutUnreadable(blockers []Blocker, err error) []Blocker {
	services := reportread.Services(err)
	return slices.DeleteFunc(blockers, func(b Blocker) bool {
		return (b.Kind == KindMissing || b.Kind == KindShort || b.Kind == KindDown || b.Kind == KindUnlisted) && slices.Contains(services, b.Service)
	})
}
