package private

import (
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	gostnacos "github.com/dubbogo/gost/database/kv/nacos"
	nacosconstant "github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

// A client that PoolName creates would also leave goroutines.
func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestPoolNameCreatesNoClient(t *testing.T) {
	names := map[string]bool{}
	for _, c := range []struct{ params, wantServer string }{
		{"", "127.0.0.1:1"},
		{"&nacos.username=shop&nacos.password=secret", "127.0.0.1:1"},
		{"&endpoint=127.0.0.1:2", "127.0.0.1:2"},
	} {
		url, err := common.NewURL("nacos://127.0.0.1:1?" + constant.ClientNameKey + "=test" + c.params)
		if err != nil {
			t.Fatal(err)
		}
		name := PoolName(url)
		if !strings.Contains(name, c.wantServer) || names[name] || name != PoolName(url) {
			t.Errorf("%q: got %q, want a stable name of its own with %s", c.params, name, c.wantServer)
		}
		names[name] = true
		for _, name := range []string{name, strings.Replace(name, c.wantServer, noServer, 1)} {
			if _, err := gostnacos.NewNacosNamingClient(name, true, nil, nacosconstant.ClientConfig{}); err == nil {
				t.Errorf("%q: the pool has a client under %q", c.params, name)
			}
		}
	}
}
