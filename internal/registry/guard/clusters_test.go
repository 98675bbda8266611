package guard_test

import (
	"slices"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
)

// Nacos 3 lists the cluster DEFAULT if a request contains no cluster.
func TestAdminListsEveryCluster(t *testing.T) {
	dev := devstack.RunT(t)
	for i, cluster := range []string{"", "east", "west"} {
		dir := t.TempDir()
		c, err := naming.Open([]constant.ServerConfig{dev.ServerConfig()}, constant.ClientConfig{TimeoutMs: 5000, CacheDir: dir, LogDir: dir, NotLoadCacheAtStart: true})
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(c.Close)
		in := model.Instance{Ip: "10.0.0.1", Port: uint64(i + 1), Weight: 1, Enable: i != 1, Healthy: true, Ephemeral: true, ClusterName: cluster}
		if ok, err := c.RegisterInstance("order", "G", in); !ok || err != nil {
			t.Fatalf("register: %t, %v", ok, err)
		}
	}
	admin, err := guard.NewAdmin(guard.AdminConfig{Addresses: []string{dev.Addr()}})
	if err != nil {
		t.Fatal(err)
	}
	list, err := admin.List(t.Context(), "G", "order")
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, i := range list {
		got = append(got, i.Cluster+" "+i.Address())
	}
	if want := []string{"DEFAULT 10.0.0.1:1", "east 10.0.0.1:2", "west 10.0.0.1:3"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
	if list, err := admin.List(t.Context(), "G", "none"); err != nil || len(list) > 0 {
		t.Errorf("a service that does not exist: %v, %v, want nothing", list, err)
	}
}
