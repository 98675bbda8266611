package nacos_test

import (
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

// TestClusterSurvivesMemberCrash checks that the members share their data, and that clients move to
// another member when one dies. It belongs to the long form, because three servers need a minute to
// start.
func TestClusterSurvivesMemberCrash(t *testing.T) {
	if !soak.On() {
		t.Skipf("runs only with %s=1", soak.Env)
	}
	members := nacos.RunClusterT(t, 3, nacos.Options{HeapMB: 384})
	writer, reader := newNamingClient(t, members[0]), newNamingClient(t, members[1])
	if _, err := writer.RegisterInstance(newRegisterParam("clustered", 1)); err != nil {
		t.Fatal(err)
	}
	sees := func(want int) func() bool {
		return func() bool {
			list, err := reader.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: "clustered", GroupName: "G"})
			return err == nil && len(list) == want
		}
	}
	eventually.True(t, "another member shows the record", sees(1))
	members[2].Kill()
	if _, err := newNamingClient(t, members[0]).RegisterInstance(newRegisterParam("clustered", 2)); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "a record made without the third", sees(2))
}
