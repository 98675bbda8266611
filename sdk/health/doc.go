// Package health is for services: it serves the SDK state of a process over HTTP:
//
//	/healthz  200 as long as the process answers
//	/readyz   200 while the process can work (see [Ready]), otherwise 503
//	/state    the current [State] as JSON
//
// bluegreen.Start serves the first two paths if BLUE_GREEN_PROBE_ADDR is set.
//
// Readiness describes only this process. It does not depend on the colour's share or stage: a
// drained process must be ready, otherwise no new version could be deployed on its colour. The
// process also stays ready when Nacos becomes unavailable: it keeps its last good rules, and
// removing it from service would be worse.
//
// /state contains services, channels, hosts and versions, but no secrets. Serve it on an address
// for probes and operators, not for users.
//
// This is a separate package because it imports net/http, which package sdk does not.
package health
