// Package soak selects between the two lengths of a test: a sample with fixed seeds, which each go
// test runs, and the long form, which `make soak` runs.
package soak

import "os"

// Env is the environment variable that selects the long form.
const Env = "BLUEGREEN_SOAK"

// On reports whether the long form is selected.
func On() bool { return os.Getenv(Env) != "" }

// Pick returns long in the long form, and sample otherwise.
func Pick[T any](sample, long T) T {
	if On() {
		return long
	}
	return sample
}
