// Package seed makes the property tests of the input packages repeatable.
package seed

import (
	"flag"
	"testing"
)

// Fix gives rapid a fixed seed, unless the flag -rapid.seed sets another one.
func Fix(t *testing.T) {
	t.Helper()
	if seed := flag.Lookup("rapid.seed").Value; seed.String() == "0" {
		if err := seed.Set("1"); err != nil {
			t.Fatal(err)
		}
	}
}
