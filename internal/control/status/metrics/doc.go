// Package metrics exports the state of channels and releases to Prometheus. It
// reads the documents in Nacos and the reports of the processes there.
//
// An [Exporter] is an [net/http.Handler] for /metrics. It reads Nacos during a scrape, at most once
// every five seconds for any number of scrapes. Between scrapes it does nothing. The metrics that
// the services measure themselves are in package tracing.
package metrics
