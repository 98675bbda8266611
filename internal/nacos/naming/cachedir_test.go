package naming

import (
	"path/filepath"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
)

func TestListsAreNotCopiedToFiles(t *testing.T) {
	servers := []constant.ServerConfig{devstack.RunT(t).ServerConfig()}
	type opener func(constant.ClientConfig) naming_client.INamingClient
	fromLibrary := func(config constant.ClientConfig) naming_client.INamingClient {
		client, err := clients.NewNamingClient(vo.NacosClientParam{ServerConfigs: servers, ClientConfig: &config})
		if err != nil {
			t.Fatal(err)
		}
		return client
	}
	for _, tt := range []struct {
		name  string
		open  opener
		files int
	}{
		{"nacos-sdk-go", fromLibrary, 1},
		{"StopCacheFiles", func(config constant.ClientConfig) naming_client.INamingClient {
			client := fromLibrary(config)
			StopCacheFiles(client)
			return client
		}, 0},
		{"OpenCaching", func(config constant.ClientConfig) naming_client.INamingClient { return OpenCaching(servers, config) }, 0},
	} {
		dir := tempdir.New(t)
		client := tt.open(constant.ClientConfig{TimeoutMs: 30_000, CacheDir: dir, LogDir: dir, NotLoadCacheAtStart: true, UpdateCacheWhenEmpty: true})
		eventually.NoError(t, "the client reads a list", func() error {
			_, err := client.GetService(vo.GetServiceParam{ServiceName: "order"})
			return err
		})
		client.CloseClient() // writes the pending files
		if got, err := filepath.Glob(filepath.Join(dir, "naming", "*", "*order*")); err != nil || len(got) != tt.files {
			t.Errorf("%s: got the files %q and %v, want %d", tt.name, got, err, tt.files)
		}
	}
}
