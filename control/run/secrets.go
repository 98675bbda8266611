package run

import (
	"github.com/bluegreen-go/bluegreen/control/internal/outbound"
	"github.com/bluegreen-go/bluegreen/internal/secret"
)

// ForDisplay returns a copy of the record whose field Plan has no credentials, and no paths or queries of HTTP
// URLs. Do not run that plan. ForDisplay returns nil for nil.
func (r *Record) ForDisplay() *Record {
	if r == nil {
		return nil
	}
	shown := *r
	shown.Plan = outbound.RedactURLs(r.Plan)
	return &shown
}

// hideStoredSecrets cleans the reasons that earlier versions have stored.
func (l archiveList) hideStoredSecrets() {
	for i := range l.Releases {
		e := &l.Releases[i]
		e.Why, e.Conviction = secret.Hide(e.Why), secret.Hide(e.Conviction)
	}
}
