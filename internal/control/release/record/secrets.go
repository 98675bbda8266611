package record

import (
	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
)

// hideStoredSecrets cleans the reasons that earlier versions have stored. The plan stays, because a runner executes it.
func (r *Record) hideStoredSecrets() {
	r.setReason(r.Reason().Redact(secret.Hide))
	r.Facts.Warning = secret.Hide(r.Facts.Warning)
	for i := range r.Log {
		c := &r.Log[i]
		c.Why, c.Health = c.Why.Redact(secret.Hide), c.Health.Redact(secret.Hide)
		c.Event.Reason = c.Event.Reason.Redact(secret.Hide) // that of a failed witness quotes its script
	}
	for i := range r.Overrides {
		r.Overrides[i].Why = secret.Hide(r.Overrides[i].Why)
	}
}

// ServicesAndVersions returns the names of the known services, and their old and new versions. None is a secret.
func (r *Record) ServicesAndVersions() (texts []string) {
	for _, service := range r.KnownServices() {
		c := r.ChangeOf(service)
		texts = append(texts, service, c.From, c.To)
	}
	return texts
}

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
