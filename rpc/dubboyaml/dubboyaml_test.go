package dubboyaml_test

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dubbo.apache.org/dubbo-go/v3"

	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/rpc/dubboyaml"
)

func TestRegistries(t *testing.T) {
	tests := []struct {
		name, yaml string
		want       []rpc.Registry
	}{
		{"one", "dubbo:\n  registries:\n    a: {protocol: nacos, address: '127.0.0.1:8848'}\n",
			[]rpc.Registry{{Address: "127.0.0.1:8848"}}},
		{"everything", `
mine: {password: geheim}
dubbo:
  registries:
    a:
      protocol: nacos
      address: 127.0.0.1:1,127.0.0.1:2
      namespace: ns
      username: u
      password: ${mine.password:none}
      timeout: 3s
      params: {nacos.access: ak, nacos.secret: sk, endpoint: 'e:1'}
`, []rpc.Registry{{
			Address: "127.0.0.1:1,127.0.0.1:2", Namespace: "ns", Username: "u", Password: "geheim", Timeout: 3 * time.Second,
			AccessKey: "ak", SecretKey: "sk", Endpoint: "e:1",
		}}},
		{"folders, and a timeout that dubbo-go ignores",
			"dubbo:\n  registries:\n    a: {protocol: nacos, address: 'a:1', timeout: 3000, params: {nacos.cacheDir: c, nacos.logDir: l, registry.accesskey: k}}\n",
			[]rpc.Registry{{Address: "a:1", CacheDir: "c", LogDir: "l", AccessKey: "k"}}},
		{"several, in the order of their names", `
dubbo:
  registries:
    b: {protocol: nacos, address: '127.0.0.1:2'}
    zk: {protocol: zookeeper, address: '127.0.0.1:2181'}
    none: {protocol: nacos, address: N/A}
    a: {address: 'nacos://127.0.0.1:1/nacos'}
`, []rpc.Registry{{Address: "nacos://127.0.0.1:1/nacos"}, {Address: "127.0.0.1:2"}}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := dubboyaml.Registries(dubbo.WithBytes([]byte(tt.yaml)))
			if err != nil {
				t.Fatal(err)
			}
			if len(got) != len(tt.want) {
				t.Fatalf("got %v, want %v", got, tt.want)
			}
			for i := range got {
				if got[i] != tt.want[i] {
					t.Errorf("registry %d: got %v, want %v", i, got[i], tt.want[i])
				}
			}
		})
	}
}

func TestProfile(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"dubbogo.yaml":      "dubbo:\n  profiles: {active: prod}\n  registries:\n    a: {protocol: nacos, address: '127.0.0.1:1'}\n",
		"dubbogo-prod.yaml": "dubbo:\n  registries:\n    a: {protocol: nacos, address: '127.0.0.1:2'}\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	got, err := dubboyaml.Registries(dubbo.WithPath(filepath.Join(dir, "dubbogo.yaml")))
	if err != nil || len(got) != 1 || got[0].Address != "127.0.0.1:2" {
		t.Errorf("got %v, %v, want that of the profile", got, err)
	}
}

func TestRegistriesErrors(t *testing.T) {
	tests := []struct{ name, yaml, want string }{
		{"none", "dubbo:\n  application: {name: a}\n", dubboyaml.ErrNoNacos.Error()},
		{"another one", "dubbo:\n  registries:\n    a: {protocol: zookeeper, address: 'z:1'}\n", dubboyaml.ErrNoNacos.Error()},
		{"no mapping", "dubbo:\n  registries: [a]\n", "dubbo.registries"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			got, err := dubboyaml.Registries(dubbo.WithBytes([]byte(tt.yaml)))
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, %v, want an error with %q", got, err, tt.want)
			}
		})
	}
	if _, err := dubboyaml.Registries(dubbo.WithPath("/nowhere/dubbogo.yaml")); err == nil || errors.Is(err, dubboyaml.ErrNoNacos) {
		t.Errorf("a file that is not there: %v", err)
	}
}
