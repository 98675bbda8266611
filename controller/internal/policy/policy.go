// Package policy has the limits that an installation sets for Channel objects. The author of an
// object must not gain the controller's rights by it.
package policy

import (
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

// Policy says which objects an installation serves, and what their plans may do.
type Policy struct {
	// Channels lists the objects as namespace/name. The name * stands for all of a namespace.
	Channels []string
	// AllowsCommands allows shell commands. A command can do all that the other fields allow.
	AllowsCommands bool
	// Origins lists the servers that plans may send requests to, as scheme://host:port.
	Origins []string
	// Variables lists the environment variables that plans may read, as namespace/NAME.
	Variables []string
}

// Validate returns an error that names the flag with a wrong value. All namespaces share one Nacos,
// so two objects must not be able to name the same channel.
func (p *Policy) Validate() error {
	if len(p.Channels) == 0 {
		return errors.New("--channels is missing; list the Channel objects to manage, such as shop/checkout")
	}
	namespaceOf := map[string]string{}
	for _, entry := range p.Channels {
		namespace, name, _ := strings.Cut(entry, "/")
		other, isTaken := namespaceOf[name]
		switch {
		case namespace == "" || namespace == "*" || name == "":
			return fmt.Errorf("--channels: invalid entry %q: want namespace/name", entry)
		case name == "*" && len(p.Namespaces()) > 1:
			return fmt.Errorf("--channels: the wildcard %q is not allowed with several namespaces; list each channel by name", entry)
		case isTaken && other != namespace:
			return fmt.Errorf("--channels: the namespaces %s and %s both have the channel %s, but they share one Nacos server; rename one of the channels", other, namespace, name)
		}
		namespaceOf[name] = namespace
	}
	for _, origin := range p.Origins {
		if originOf(origin) != strings.ToLower(strings.TrimSuffix(origin, "/")) || origin == "" {
			return fmt.Errorf("--allow-urls: invalid URL %q: want scheme and host without a path, such as http://prometheus:9090", origin)
		}
	}
	for _, entry := range p.Variables {
		if namespace, name, _ := strings.Cut(entry, "/"); namespace == "" || name == "" {
			return fmt.Errorf("--allow-variables: invalid entry %q: want namespace/NAME", entry)
		}
	}
	return nil
}

// Namespaces returns the namespaces of the objects, sorted.
func (p *Policy) Namespaces() []string {
	set := map[string]bool{}
	for _, entry := range p.Channels {
		namespace, _, _ := strings.Cut(entry, "/")
		set[namespace] = true
	}
	return slices.Sorted(maps.Keys(set))
}

// CheckChannel returns an error unless the installation serves the object.
func (p *Policy) CheckChannel(namespace, name string) error {
	if slices.Contains(p.Channels, namespace+"/"+name) || slices.Contains(p.Channels, namespace+"/*") {
		return nil
	}
	return fmt.Errorf("metadata.name: the controller does not manage Channel %s/%s; an administrator can add it to the Helm value \"channels\"", namespace, name)
}

// CheckPlan returns an error for the first effect of the plan that objects in the namespace must not
// have. The error begins with the field.
func (p *Policy) CheckPlan(namespace string, pl *plan.Plan) error {
	if p.AllowsCommands {
		return nil
	}
	for _, e := range pl.Effects() {
		switch {
		case e.URL != "":
			origin := originOf(e.URL)
			if origin == "" {
				return fmt.Errorf("%s: the URL needs a fixed host, so that an administrator can allow it", e.Field)
			}
			if !slices.ContainsFunc(p.Origins, func(allowed string) bool { return originOf(allowed) == origin }) {
				return fmt.Errorf("%s: the installation allows no requests to %s; an administrator can add it to the Helm value allow.urls", e.Field, origin)
			}
		case e.Variable != "":
			if entry := namespace + "/" + e.Variable; !slices.Contains(p.Variables, entry) {
				return fmt.Errorf("%s: the installation does not allow this variable; an administrator can add %s to the Helm value allow.variables", e.Field, entry)
			}
		default:
			return fmt.Errorf("%s: the installation allows no commands; an administrator can set the Helm value allow.commands", e.Field)
		}
	}
	return nil
}

// originOf returns the scheme and host of a URL, or "" if it has no fixed host.
func originOf(text string) string {
	u, err := url.Parse(text)
	if err != nil || u.Host == "" {
		return ""
	}
	return strings.ToLower(u.Scheme + "://" + u.Host)
}
