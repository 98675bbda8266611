// Package healthcheck recognises health checks and scrapes. A process gets those whatever its share is, so it
// answers them itself, and they count neither for a drain nor for the gate health.
package healthcheck

import (
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/process"
)

// Env is the environment variable with the health checks of a service, in addition to the usual ones.
const Env = "BLUE_GREEN_HEALTH_CHECKS"

// ArrivalSection is the name of the section of a report that has an [Arrival].
const ArrivalSection = "arrivals"

// Arrival is the last request that a caller without the SDK has sent to a colour that is out. It may be a
// health check that is missing in [Env]. The zero value means none.
type Arrival struct {
	Request string `json:"request,omitempty"` // method and route; never the path
	Sender  string `json:"sender,omitempty"`
	Agent   string `json:"agent,omitempty"`
	IsRPC   bool   `json:"rpc,omitempty"` // Request is a method of gRPC or dubbo-go
}

// ChangeKey makes an arrival wait for the report that counts its request.
func (Arrival) ChangeKey() string { return "" }

// usualAgents are prefixes of the header User-Agent.
var usualAgents = []string{
	"kube-probe/", "Prometheus/", "ELB-HealthChecker/", "GoogleHC/", "Consul Health Check", "Envoy/HC",
	"Blackbox Exporter/", "Blackbox-Exporter/", "vm_promscrape", "Nacos-Server", "SLBHealthCheck",
}

var usualPaths = []string{"/healthz", "/livez", "/readyz", "/health", "/metrics"}

// List has the health checks that a user has named.
type List struct {
	routes []route
	agents []string
}

type route struct{ method, path string } // method "": any

var routePattern = regexp.MustCompile(`^(?:([A-Z]+) +)?(/[^\s?*;，]*)$`)

// FromEnv reads [Env]. It returns the valid items even with an error.
func FromEnv() (List, error) { return parse(value.Getenv(Env)) }

// Of is like [FromEnv], but returns an empty list for an App that ignores the environment.
func Of(p *process.State) (List, error) {
	if p.Mode.IgnoresEnvironment {
		return List{}, nil
	}
	return FromEnv()
}

func parse(text string) (l List, err error) {
	for item := range strings.SplitSeq(text, ",") {
		item = strings.TrimSpace(item)
		if agent, ok := strings.CutPrefix(item, "agent:"); ok && agent != "" {
			l.agents = append(l.agents, strings.TrimSpace(agent))
		} else if m := routePattern.FindStringSubmatch(item); m != nil {
			l.routes = append(l.routes, route{m[1], m[2]})
		} else if item != "" {
			err = errors.Join(err, fmt.Errorf(`%s: invalid item %q: want whole paths or user agents with commas between them, such as "/ping, OPTIONS /, agent:Zabbix"`, Env, item))
		}
	}
	return l, err
}

// HasPath reports whether the list names a path, or the full name of a gRPC method, without an HTTP method.
func (l *List) HasPath(path string) bool { return slices.Contains(l.routes, route{"", path}) }

// Matches reports whether a request is in the list, or is one of the usual health checks.
func (l *List) Matches(r *http.Request) bool {
	if l.HasPath(r.URL.Path) || slices.Contains(l.routes, route{r.Method, r.URL.Path}) || hasAgent(r, l.agents) {
		return true
	}
	if r.Method != http.MethodGet && r.Method != http.MethodHead { // Prometheus also posts samples and alerts
		return strings.HasPrefix(r.URL.Path, "/grpc.health.v1.Health/")
	}
	return slices.Contains(usualPaths, r.URL.Path) || hasAgent(r, usualAgents)
}

func hasAgent(r *http.Request, prefixes []string) bool {
	agent := r.Header["User-Agent"]
	return len(agent) > 0 && slices.ContainsFunc(prefixes, func(prefix string) bool { return strings.HasPrefix(agent[0], prefix) })
}
