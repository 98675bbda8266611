package nacos_test

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/namingtest"
)

func TestMain(m *testing.M) { os.Exit(loopback.Shared(m, nacos.Prepare)) }

func newNamingClient(t *testing.T, s *nacos.Server) naming_client.INamingClient {
	t.Helper()
	return namingtest.Open(t, s.Host(), uint64(s.Port()))
}

func newRegisterParam(service string, port uint64) vo.RegisterInstanceParam {
	return vo.RegisterInstanceParam{
		Ip: "127.0.0.1", Port: port, ServiceName: service, GroupName: "G",
		Weight: 1, Enable: true, Healthy: true, Ephemeral: true, Metadata: map[string]string{"colour": "blue"},
	}
}

func TestAdminListsAndEditsDisabledInstance(t *testing.T) {
	s := nacos.Shared(t)
	client := newNamingClient(t, s)
	hidden := newRegisterParam("admin", 7001)
	hidden.Enable = false
	if ok, err := client.RegisterInstance(hidden); !ok || err != nil {
		t.Fatalf("register: %v, %v", ok, err)
	}
	var list []nacos.Instance
	eventually.True(t, "the admin list shows the disabled instance", func() bool {
		list, _ = s.AdminList(t.Context(), "G", "admin")
		return len(list) == 1
	})
	if got := list[0]; got.Enabled || got.Port != 7001 || got.Metadata["colour"] != "blue" {
		t.Errorf("admin list = %+v, want it disabled, with its metadata", got)
	}
	if seen, err := client.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: "admin", GroupName: "G"}); err == nil && len(seen) > 0 {
		t.Errorf("a client sees %v, want nothing", seen)
	}
	edit := list[0]
	edit.Enabled, edit.Weight = true, 7
	if err := s.AdminUpdate(t.Context(), "G", "admin", edit); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the client sees the operator's weight", func() bool {
		seen, err := client.SelectAllInstances(vo.SelectAllInstancesParam{ServiceName: "admin", GroupName: "G"})
		return err == nil && len(seen) == 1 && seen[0].Weight == 7
	})
}

func TestMetadataSizeLimit(t *testing.T) {
	s := nacos.Shared(t)
	client := newNamingClient(t, s)
	for i, tc := range []struct {
		name  string
		value string
		want  bool
	}{
		{"1024 characters", strings.Repeat("x", 1023), true},
		{"1025 characters", strings.Repeat("x", 1024), false},
		{"characters, not bytes", strings.Repeat("蓝", 1023), true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			p := newRegisterParam(fmt.Sprint("limit-", i), 7002)
			p.Metadata = map[string]string{"k": tc.value}
			got, err := client.RegisterInstance(p)
			if err != nil || got != tc.want {
				t.Errorf("register = %v, %v, want %v without an error", got, err, tc.want)
			}
		})
	}
}

func TestStartFailsIfPortIsInUse(t *testing.T) {
	s := nacos.Shared(t)
	if s.Home() == "" {
		t.Skip("the server is external, and has reserved no ports")
	}
	if other, err := nacos.Start(t.Context(), nacos.Options{Port: s.Port() + 1}); err == nil {
		other.Stop()
		t.Error("Start on a taken block = nil error, want one")
	}
}
