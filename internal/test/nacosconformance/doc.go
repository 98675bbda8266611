// Package nacosconformance contains a test suite for Nacos servers: the one of package
// devstack and real ones. It covers the behaviour on which this module relies. The suite uses the
// unmodified nacos-sdk-go, and the admin API for edits of the console. It tolerates different
// delays, but every other difference between two servers is a failure.
//
// Each run uses new service names and data IDs, so the suite can run repeatedly on the same server.
package nacosconformance
