package tracing

import (
	"net/http"
	"strings"
)

// probeUserAgents are the prefixes of the User-Agent headers of health checks and scrapes.
var probeUserAgents = [...]string{
	"kube-probe/", "Prometheus/", "ELB-HealthChecker/", "GoogleHC/", "Consul Health Check", "Envoy/HC",
	"Blackbox Exporter/", "Blackbox-Exporter/", "vm_promscrape", "Nacos-Server", "SLBHealthCheck",
}

// isProbe reports whether a request is a health check or a scrape. A process gets those whatever its
// share is, so they count neither for a drain nor for the gate health.
func isProbe(r *http.Request) bool {
	if r.Method != http.MethodGet && r.Method != http.MethodHead { // Prometheus also posts samples and alerts
		return strings.HasPrefix(r.URL.Path, "/grpc.health.v1.Health/")
	}
	switch r.URL.Path {
	case "/healthz", "/livez", "/readyz", "/health", "/metrics":
		return true
	}
	if agent := r.Header["User-Agent"]; len(agent) > 0 {
		for _, prefix := range probeUserAgents {
			if strings.HasPrefix(agent[0], prefix) {
				return true
			}
		}
	}
	return false
}
