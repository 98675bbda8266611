package fleet

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Presence says whether a service runs on a colour.
type Presence int

// The kinds of presence. Only [Down] lets a release skip a step or a wait.
const (
	Unknown Presence = iota // no process is visible, but one may serve
	Running
	Down // there is proof that no process serves
)

// ServiceState is the state of one colour of a service.
type ServiceState struct {
	Presence Presence
	// Version is the version of its processes. It is "" if they report none or several, or if none is visible.
	Version string
}

// Doubts lists what else is known about a colour of a service. Each field is a reason why missing reports do not
// prove that it is down.
type Doubts struct {
	IsUnreadable   bool // some reports could not be read
	IsReconnecting bool // a process may report again in a moment
	IsRegistered   bool // the registry has an enabled instance
	IsReached      bool // a caller reaches a process that Nacos has lost
	IsExternal     bool // the service has no SDK, so it runs on without a report if its guard ends
}

// StateOf decides whether a service runs on a colour and with which version, is down, or is unknown.
// processes may contain other services and the other colour. StateOf is pure.
func StateOf(service string, color sdk.Color, processes []Process, doubts Doubts) ServiceState {
	versions, hasRole, isExternal := map[string]bool{}, map[Role]bool{}, doubts.IsExternal
	for _, p := range processes {
		if p.Service != service || p.Lane != "" {
			continue
		}
		isExternal = isExternal || p.Role != RoleSDK
		if p.Color != color {
			continue
		}
		hasRole[p.Role] = true
		if !p.IsVersionHidden() {
			versions[p.Version] = true
		}
	}
	switch {
	case hasRole[RoleSDK] || hasRole[RoleInstance]:
		return ServiceState{Running, onlyKey(versions)}
	case doubts.IsUnreadable, doubts.IsReconnecting, doubts.IsRegistered, doubts.IsReached, hasRole[RoleSearching]:
		return ServiceState{Presence: Unknown}
	case hasRole[RoleVacant] || !isExternal:
		return ServiceState{Presence: Down}
	}
	return ServiceState{Presence: Unknown}
}

// onlyKey returns the key of a set with one element, and "" for other sets.
func onlyKey(set map[string]bool) string {
	for key := range set {
		if len(set) == 1 {
			return key
		}
	}
	return ""
}

// Texts about external instances whose code a release cannot check.
var (
	msgVersionHidden = message.Declare("external.no-version", "the external instances of %s have no version in their records, so the release cannot find a wrong version, and a rollback does not know the old one")
	msgSetVersion    = message.Declare("external.set-version", "register them with the metadata bg.version; see docs/java.md")
	msgNotListed     = message.Declare("external.not-listed", "the external instances of %s are not listed in any report, so the release checks neither their restart nor their version, and a rollback does not know the old one")
	msgUpdateGuard   = message.Declare("external.update-guard", "run a current bluegreen registry guard for the service; see docs/java.md")
)

// DescribeUncheckedCode says what a release cannot check of a service, and how to change that. It returns zero
// messages if the processes show all versions and restarts.
func DescribeUncheckedCode(service string, processes []*Member) (text, remedy message.Message) {
	hasProxy, hasList := false, false
	for _, m := range processes {
		switch p := m.Process(); {
		case p.Service != service || p.Role == RoleSDK:
		case p.Role == RoleProxy:
			hasProxy = true
		case p.Role == RoleInstance && p.IsVersionHidden():
			return msgVersionHidden.New(service), msgSetVersion.New()
		default:
			hasList = true
		}
	}
	if hasProxy && !hasList {
		return msgNotListed.New(service), msgUpdateGuard.New()
	}
	return text, remedy
}
