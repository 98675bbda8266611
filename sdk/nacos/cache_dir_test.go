package nacos

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
)

func TestOnlyTheVariableRequiresAWritableCacheDir(t *testing.T) {
	cfg := testConfig(t, devstack.RunT(t))
	cfg.CacheDir = filepath.Join(os.DevNull, "cache")
	n := open(t, cfg)
	if _, err := n.Load(testContext(t), "rules"); err != nil {
		t.Errorf("a read has failed: %v", err)
	}
	if _, err := n.Agents(testContext(t)); err != nil {
		t.Errorf("the read of the reports has failed: %v", err)
	}
	t.Setenv(EnvCacheDir, cfg.CacheDir)
	if _, err := Open(cfg); err == nil || !strings.Contains(err.Error(), EnvCacheDir) {
		t.Errorf("got %v, want an error that names the variable", err)
	}
}
