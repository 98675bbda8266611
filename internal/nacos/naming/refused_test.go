package naming_test

import (
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

// nacos-sdk-go returns an empty list and no error if the server responds with 403.
func TestRefusalIsNotAnEmptyList(t *testing.T) {
	dev := devstack.RunT(t)
	dir := t.TempDir()
	c, err := naming.Open([]constant.ServerConfig{dev.ServerConfig()}, constant.ClientConfig{TimeoutMs: 5000, CacheDir: dir, LogDir: dir, NotLoadCacheAtStart: true})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(c.Close)
	reads := map[string]func() (int, error){
		"instances": func() (int, error) { list, err := c.Instances("G", "order"); return len(list), err },
		"services":  func() (int, error) { list, err := c.Services("G"); return len(list), err },
		"follow": func() (int, error) {
			stop, err := c.Follow("G", "order", func() {})
			if err == nil {
				stop()
			}
			return 0, err
		},
	}
	for name, read := range reads {
		if n, err := read(); n != 0 || err != nil {
			t.Errorf("%s of an empty registry: %d, %v, want none and no error", name, n, err)
		}
	}
	in := model.Instance{Ip: "10.0.0.1", Port: 1, Weight: 1, Enable: true, Healthy: true, Ephemeral: true}
	if ok, err := c.RegisterInstance("order", "G", in); !ok || err != nil {
		t.Fatalf("register: %t, %v", ok, err)
	}
	dev.Control("", func(devstack.Request) (bool, error) { return false, devstack.ErrForbidden })
	for name, read := range reads {
		if n, err := read(); refusal.CauseOf(err) != refusal.NoRights {
			t.Errorf("%s without the right to read: %d, %v, want a missing permission", name, n, err)
		}
	}
	dev.Control("", nil)
	if n, err := reads["instances"](); n != 1 || err != nil {
		t.Errorf("instances once the right is there: %d, %v, want 1", n, err)
	}
}
