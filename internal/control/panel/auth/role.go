package auth

import "fmt"

// Role is the permission of a user. Each role includes the ones before it.
type Role int

// The roles.
const (
	NoRole   Role = iota
	Viewer        // reads all pages
	Operator      // edits channels, begins and controls releases, sends alerts
	Admin         // undoes changes, overrides gates, begins plans with commands
)

var roleNames = [...]string{"nobody", "viewer", "operator", "admin"}

// String returns the role's name.
func (r Role) String() string {
	if r < NoRole || r > Admin {
		return "unknown"
	}
	return roleNames[r]
}

// parseRole returns the role with the name viewer, operator or admin.
func parseRole(text string) (Role, error) {
	for r := Viewer; r <= Admin; r++ {
		if r.String() == text {
			return r, nil
		}
	}
	return NoRole, fmt.Errorf("unknown role %q (want viewer, operator or admin)", text)
}
