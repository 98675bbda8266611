package record

// RejectedVersions returns the versions for which a gate has aborted the release, by service. If the cause is in a
// changed service, that is only its version. Otherwise it is the combination of all new versions. The result is empty if
// no gate has aborted the release, or if its versions are unknown.
func (r *Record) RejectedVersions() map[string]string {
	if r.Conviction() == "" || r.wasCompleted() {
		return nil
	}
	changed := selectServices(r.KnownServices(), func(service string) bool {
		c := r.ChangeOf(service)
		return c.To != c.From
	})
	versions := r.versionsOf(changed, NewCode)
	if c := r.Facts.Cause; c != nil && versions[c.Service] != "" {
		return map[string]string{c.Service: versions[c.Service]}
	}
	return versions
}
