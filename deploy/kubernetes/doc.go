// Package kubernetes contains only tests. They check the scripts in this directory, and what the SDK needs of the
// manifests here and in ../edge. The tests in controller/e2e send these manifests to a real API server.
package kubernetes
