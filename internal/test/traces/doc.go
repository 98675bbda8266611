// Package traces tests schedules that break weaker protocols for opening, closing and aborting a
// channel. It uses real dubbo-go processes, the real control, and the devstack. The package
// contains only tests.
package traces
