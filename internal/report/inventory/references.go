package inventory

import (
	"cmp"
	"slices"
	"strings"
)

// UnresolvedSection is the name of the section that lists each [Reference] without any provider. A process whose
// SDK looks for such references has a part of this name.
const UnresolvedSection = "unresolved"

// Reference is an interface or a service that a process looks up in the registry.
type Reference struct {
	// Name has the form of [Inventory.References].
	Name string `json:"name"`
	// RegistryGroup is the group in Nacos, if the reference itself names one.
	RegistryGroup string `json:"group,omitempty"`
}

// Interface returns the name without version and group.
func (r Reference) Interface() string {
	name, _, _ := strings.Cut(r.Name, ":")
	return name
}

// VersionAndGroup returns what a provider must have in addition to the name. Each is "" if the reference has none.
func (r Reference) VersionAndGroup() (version, group string) {
	_, rest, _ := strings.Cut(r.Name, ":")
	version, group, _ = strings.Cut(rest, ":")
	return version, cmp.Or(group, r.RegistryGroup)
}

// maxUnresolved limits the references in a section, so that it fits into a report.
const maxUnresolved = 16

// Unresolved returns the value of an [UnresolvedSection]. hasProvider has all references of a part.
func Unresolved(hasProvider map[Reference]bool) any {
	var all []Reference
	for r, isResolved := range hasProvider {
		if !isResolved {
			all = append(all, r)
		}
	}
	if len(all) == 0 {
		return nil
	}
	slices.SortFunc(all, func(a, b Reference) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.RegistryGroup, b.RegistryGroup))
	})
	return all[:min(len(all), maxUnresolved)]
}

// ListenErrorSection is the name of the section with the reason why a server of the process does not listen.
const ListenErrorSection = "listen error"

// BypassSection is the name of the section with the reason why dubbo-go has registered the process past the SDK.
const BypassSection = "registry bypass"

// Bypass returns the value of a [BypassSection]: the text of the cause, as far as it fits into a section.
func Bypass(cause error) any {
	text := cause.Error()
	return strings.ToValidUTF8(text[:min(len(text), maxBytes/2)], "") // JSON needs room for its escapes
}

// EarlyClientsSection is the name of the section that lists each [EarlyClient].
const EarlyClientsSection = "early clients"

// EarlyClient is a reference of dubbo-go from before bluegreen.Start, with a service that provides its interface.
type EarlyClient struct {
	Interface string `json:"interface"`
	Service   string `json:"service"`
}

// EarlyClients returns the value of an [EarlyClientsSection]. It has the first client of each service, as far as they
// fit into a section.
func EarlyClients(all []EarlyClient) any {
	var listed []EarlyClient
	size := len("[]")
	for _, c := range all {
		if slices.ContainsFunc(listed, func(other EarlyClient) bool { return other.Service == c.Service }) {
			continue
		}
		if size += len(`{"interface":"","service":""},`) + len(c.Interface) + len(c.Service); size > maxBytes {
			break
		}
		listed = append(listed, c)
	}
	if len(listed) == 0 {
		return nil
	}
	return listed
}
