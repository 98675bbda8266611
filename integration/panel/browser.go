// Package panel tests the web panel in a real Chromium. The tests use only the visible elements of
// a page, like a human user. Every test fails if a page logs an error or violates its content
// security policy.
package panel

import (
	"os"
	"os/exec"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

// chromiumPathEnv is the environment variable with the path of the browser. It is needed if the browser
// is not on the PATH.
const chromiumPathEnv = "BLUEGREEN_CHROMIUM"

// FindChromium returns the path of the browser. It prefers the headless shell, which renders in the
// same way and needs less than half of the CPU time. The error is a *javabundle.MissingError.
func FindChromium() (string, error) {
	if named := os.Getenv(chromiumPathEnv); named != "" {
		return exec.LookPath(named)
	}
	for _, name := range []string{"chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"} {
		if path, err := exec.LookPath(name); err == nil {
			return path, nil
		}
	}
	return "", &javabundle.MissingError{Requirement: "a Chromium browser on the PATH or at the path in $" + chromiumPathEnv, Err: exec.ErrNotFound}
}
