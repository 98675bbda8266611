package leakcheck

import (
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/test/races"
)

// watchChildRaces makes child processes write their data races to files, and returns the function that
// collects them. The exit code of a child does not tell: most tests kill their children. A race counts only if this
// module makes one of its accesses.
func watchChildRaces() (find func() error) {
	options := os.Getenv("GORACE") // this process has read it already
	if strings.Contains(options, "log_path=") {
		return func() error { return nil } // a parent collects them
	}
	prefix := filepath.Join(os.TempDir(), "bluegreen-race-"+rand.Text())
	setupErr := os.Setenv("GORACE", fmt.Sprintf("%s exitcode=0 log_path=%q", options, prefix))
	return func() error {
		paths, err := filepath.Glob(prefix + ".*")
		for _, path := range paths {
			report, readErr := os.ReadFile(path)
			if found := new(strings.Builder); races.Print(found, string(report)) > 0 {
				err = errors.Join(err, fmt.Errorf("a child process has had a data race:\n%s", found))
			}
			err = errors.Join(err, readErr, os.Remove(path))
		}
		return errors.Join(setupErr, err)
	}
}
