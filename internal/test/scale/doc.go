// Package scale tests releases of large fleets in fake time. The clients, their report times, the store, the gates
// and the runner are the real ones. Requests are drawn from a seed and counted into the real recorders. They
// bypass the brake of package tracing, so the figures hold without it.
//
// The package contains only tests. BLUEGREEN_SOAK=1 adds the fleets of 500 and 5,000 processes.
package scale
