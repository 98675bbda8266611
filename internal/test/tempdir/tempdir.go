// Package tempdir creates directories for libraries that still write files shortly after they were
// closed, such as nacos-sdk-go. With a directory of [testing.T.TempDir], this would fail the test.
package tempdir

import (
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// New returns a new directory. It is removed when the test ends.
func New(t testing.TB) string {
	t.Helper()
	dir, err := os.MkdirTemp("", "bluegreen-test-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { eventually.NoError(t, "remove "+dir, func() error { return os.RemoveAll(dir) }) })
	return dir
}
