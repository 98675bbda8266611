package rpc

import (
	"cmp"
	"errors"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	nacosconstant "github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func TestWaitForTheAddressServerEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began, want := time.Now(), errors.New("unavailable")
		err := awaitAddressServer(slog.New(slog.DiscardHandler), func() error { return want })
		if !errors.Is(err, want) || time.Since(began) != addressServerTimeout {
			t.Errorf("got %v after %v, want %v after %v", err, time.Since(began), want, addressServerTimeout)
		}
	})
}

// The login uses the context path. Requests by gRPC work with any.
func TestContextPathOfRegistry(t *testing.T) {
	for address, want := range map[string]string{
		"a:8848": "/nacos", "a:8848,b:8848": "/nacos", "a:8848/other": "/other", "a:8848,b:8848/other": "/other", "a:8848/": "/",
		"a:8848/other,b:8848/other": "/other", "a:8848/other,b:8848": "/other",
	} {
		servers, _, err := Registry{}.config(address)
		if err != nil || len(servers) == 0 {
			t.Fatalf("%s: %v, %v", address, servers, err)
		}
		for _, s := range servers {
			if s.ContextPath != want {
				t.Errorf("%s: context path %q, want %q", address, s.ContextPath, want)
			}
		}
	}
}

func TestRulesUseTheSettingsOfTheRegistry(t *testing.T) {
	for name, c := range map[string]struct {
		registry Registry
		want     nacos.Config
	}{
		"paths and blanks": {Registry{Address: "a:1/x, b:2/x"}, nacos.Config{Address: "a:1,b:2", ContextPath: "/x"}},
		"scheme and IPv6":  {Registry{Address: "nacos://[::1]:1/x"}, nacos.Config{Address: "[::1]:1", ContextPath: "/x"}},
		"no host":          {Registry{Address: ":1"}, nacos.Config{Address: "localhost:1"}},
		"address server":   {Registry{Address: "ignored", Endpoint: "e:1/x"}, nacos.Config{Endpoint: "e:1/x"}},
		"folders":          {Registry{Address: "a:1", CacheDir: "c", LogDir: "l"}, nacos.Config{Address: "a:1", CacheDir: "c", LogDir: "l"}},
		"longer timeout":   {Registry{Address: "a:1", Timeout: time.Minute}, nacos.Config{Address: "a:1", Timeout: time.Minute}},
		"shorter timeout":  {Registry{Address: "a:1", Timeout: time.Millisecond}, nacos.Config{Address: "a:1"}},
	} {
		c.want.ContextPath, c.want.Timeout = cmp.Or(c.want.ContextPath, "/nacos"), cmp.Or(c.want.Timeout, nacos.DefaultTimeout)
		got, err := c.registry.nacosConfig()
		if err == nil {
			_, err = got.ClientParam("")
		}
		if err != nil || got != c.want {
			t.Errorf("%s: got %+v, %v; want %+v", name, got, err, c.want)
		}
	}
}

// The connection that dubbo-go uses gets the temporary credentials. The test creates no client.
func TestRegistryWithRAM(t *testing.T) {
	t.Setenv("ALIBABA_CLOUD_ROLE_ARN", "")
	_, cfg, err := Registry{AccessKey: "key", SecretKey: "secret", RAM: &nacosconstant.RamConfig{SecurityToken: "token"}}.config("127.0.0.1:8848")
	if err != nil || cfg.AccessKey != "key" || cfg.RamConfig == nil || cfg.RamConfig.SecurityToken != "token" {
		t.Errorf("got key %q, %+v, %v", cfg.AccessKey, cfg.RamConfig, err)
	}
}
