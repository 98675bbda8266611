package release

import "github.com/bluegreen-go/bluegreen/internal/message/secret"

// hideStoredSecrets cleans the reasons that earlier versions have stored.
func (l archiveList) hideStoredSecrets() {
	for i := range l.Releases {
		e := &l.Releases[i]
		e.Why, e.Conviction = e.Why.Redact(secret.Hide), secret.Hide(e.Conviction)
	}
}
