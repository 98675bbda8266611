// Package kubernetes contains only tests. They check the manifests in this directory and in ../edge
// with the validation rules of the API server.
package kubernetes
