package connect

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func TestConnectionNeedsNoWritableFolder(t *testing.T) {
	tier.Processes(t)
	t.Setenv(nacos.EnvAddress, devstack.RunT(t).Addr())
	unwritable := filepath.Join(os.DevNull, "folder")
	t.Setenv("TMPDIR", unwritable)
	t.Setenv(nacos.EnvCacheDir, unwritable)
	target, err := NewNacosFlags().Target()
	if err != nil {
		t.Fatal(err)
	}
	conn, err := Open(t.Context(), target)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := conn.Instances(t.Context(), "order"); err != nil {
		t.Errorf("reading the registry: %v", err)
	}
	if err := Close(conn.Close); err != nil {
		t.Errorf("closing: %v", err)
	}
}
