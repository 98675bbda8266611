// Package alerts receives messages of Alertmanager. A firing alert shifts all traffic of its channel
// away from the new code.
package alerts
