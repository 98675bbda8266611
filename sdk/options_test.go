package sdk

import (
	"os"
	"path/filepath"
	"testing"
)

// TestDefaultLastGoodPath: each service has its own file in the cache directory. The files of usual
// names never move, because a process that starts without the source needs them.
func TestDefaultLastGoodPath(t *testing.T) {
	t.Setenv("XDG_CACHE_HOME", t.TempDir())
	t.Setenv("HOME", t.TempDir())
	dir, err := os.UserCacheDir()
	if err != nil {
		t.Skip(err)
	}
	for service, want := range map[string]string{
		"order":            "order-blue.yaml",
		"shop.order_v2":    "shop.order_v2-blue.yaml",
		"team/order":       "team/order-blue.yaml",
		"..":               "..-blue.yaml",
		"a..b":             "a..b-blue.yaml",
		"../order":         "..%2Forder-blue.yaml",
		"a/../order":       "a%2F..%2Forder-blue.yaml",
		"a/../../../order": "a%2F..%2F..%2F..%2Forder-blue.yaml",
		"a//order":         "a%2F%2Forder-blue.yaml",
		"/order":           "%2Forder-blue.yaml",
	} {
		if got, want := defaultLastGoodPath(Identity{Service: service, Color: Blue}), filepath.Join(dir, "bluegreen", want); got != want {
			t.Errorf("%q: %s, want %s", service, got, want)
		}
	}
}
