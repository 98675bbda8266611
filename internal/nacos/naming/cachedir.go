package naming

import (
	"cmp"
	"crypto/rand"
	"os"
	"path/filepath"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/nacos/private"
)

// MakeCacheDir creates a directory for the files of one client below parent, or below the temporary directory if parent
// is "". If that fails, it returns an unused path next to the error. A client can work with that path: nacos-sdk-go
// creates the directory when it needs one, and also works without its files.
func MakeCacheDir(parent, prefix string) (string, error) {
	dir, err := os.MkdirTemp(parent, prefix)
	if err != nil {
		dir = filepath.Join(cmp.Or(parent, os.TempDir()), prefix+rand.Text())
	}
	return dir, err
}

const removeRetryDelay = 20 * time.Millisecond

// RemoveAll removes the directory of a closed client. It retries, because nacos-sdk-go may write
// into the directory during the removal.
func RemoveAll(dir string) (err error) {
	for range 10 {
		if err = os.RemoveAll(dir); err == nil {
			return nil
		}
		time.Sleep(removeRetryDelay)
	}
	return err
}

// StopCacheFiles keeps a client from clients.NewNamingClient from copying its lists to files, which no client of the SDK
// reads. nacos-sdk-go does that in a goroutine that wakes ten times a second, and logs each time while the directory is
// not writable. The lists stay in memory. StopCacheFiles has no effect with an unknown version of the library.
func StopCacheFiles(client any) {
	if parts := private.NamingOf(client); parts != nil {
		parts.Lists.Close()
	}
}
