// Package faults_test injects faults into services under load: it kills processes, cuts the network
// to Nacos, crashes Nacos, and edits records in the console. The tests check the results from the
// answers that callers received, not from the reports of the processes. docs/reference/measurements.md
// contains a table of the results.
package faults_test
