package record

import "github.com/bluegreen-go/bluegreen/internal/secret"

// hideStoredSecrets cleans the reasons that earlier versions have stored. The plan stays, because a runner executes it.
func (r *Record) hideStoredSecrets() {
	r.State.Why = secret.Hide(r.State.Why)
	r.Facts.Warning = secret.Hide(r.Facts.Warning)
	for i := range r.Log {
		r.Log[i].Why = secret.Hide(r.Log[i].Why)
	}
	for i := range r.Overrides {
		r.Overrides[i].Why = secret.Hide(r.Overrides[i].Why)
	}
}
