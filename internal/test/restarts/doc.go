// Package restarts tests that no call fails while drained and serving processes are restarted with
// SIGTERM. The same suite runs with the devstack and with a real Nacos.
package restarts
