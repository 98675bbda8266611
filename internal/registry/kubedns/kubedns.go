// Package kubedns tells which Kubernetes Service a host name means. It sends no DNS query.
package kubedns

import (
	"cmp"
	"os"
	"strings"
	"sync"
)

// Search is the search path of a pod. It is zero outside of Kubernetes.
type Search struct{ Namespace, Domain string }

// OwnSearch returns the search path of this process.
var OwnSearch = sync.OnceValue(func() Search {
	text, _ := os.ReadFile("/etc/resolv.conf") // without the file, only full names mean a Service
	return parse(string(text))
})

// parse returns the search path in the text of resolv.conf.
func parse(text string) Search {
	for line := range strings.Lines(text) {
		if words := strings.Fields(line); len(words) > 1 && words[0] == "search" {
			if namespace, domain, ok := strings.Cut(words[1], ".svc."); ok {
				return Search{namespace, strings.TrimSuffix(domain, ".")}
			}
		}
	}
	return Search{}
}

// Key identifies a Service by its name and namespace, or by its cluster IP as the name.
type Key struct{ Name, Namespace string }

// KeyOf returns the Service that a host would mean. The result is zero if the host cannot mean one.
func (s Search) KeyOf(host string) Key {
	name, rest, isQualified := strings.Cut(strings.ToLower(host), ".")
	namespace, suffix, hasSuffix := strings.Cut(rest, ".")
	domain, hasDomain := strings.CutPrefix(strings.TrimSuffix(suffix, "."), "svc.")
	switch {
	case suffix == "svc", hasDomain && domain == cmp.Or(s.Domain, "cluster.local"):
		return Key{name, namespace}
	case s.Namespace == "":
	case strings.Trim(host, "0123456789.") == "", strings.Contains(host, ":"):
		return Key{Name: host}
	case !isQualified:
		return Key{name, s.Namespace}
	case !hasSuffix && namespace != "":
		return Key{name, namespace}
	}
	return Key{}
}

// UnroutedSection is the name of the section of a report that has an [Unrouted].
const UnroutedSection = "unrouted"

// Unrouted describes the first request of a release whose caller has ignored the colours.
type Unrouted struct {
	Release string `json:"release"`
	Name    string `json:"name,omitempty"` // of the Service; "": the request came through a proxy
	Caller  string `json:"caller"`         // an IP address
}
