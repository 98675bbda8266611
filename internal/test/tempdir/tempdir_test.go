package tempdir_test

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
)

func TestNew(t *testing.T) {
	var dir string
	t.Run("in use", func(t *testing.T) {
		dir = tempdir.New(t)
		if err := os.WriteFile(filepath.Join(dir, "cache"), nil, 0o600); err != nil {
			t.Fatal(err)
		}
	})
	if _, err := os.Stat(dir); !os.IsNotExist(err) {
		t.Errorf("after the test: %v, want no folder", err)
	}
}
