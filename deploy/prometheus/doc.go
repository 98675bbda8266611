// Package prometheus contains only tests. They check the alert rules in this directory and the
// dashboard in ../grafana with the engine of Prometheus. The package is in a separate module,
// because no other package needs this dependency.
package prometheus
