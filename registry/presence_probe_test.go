package registry

import (
	"context"
	"log/slog"
	"net"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/internal/registry/presence"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestCallerReportsAPresencePortUntilItCanConnect(t *testing.T) {
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	client, err := sdk.NewClient(sdk.Identity{Service: "order"}, source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		t.Fatal(err)
	}
	defer client.Shutdown(context.Background())
	address := freeport.Addr(t)
	ip, port, _ := net.SplitHostPort(address)
	instances := []model.Instance{{Ip: ip, Enable: true, Metadata: map[string]string{KeyService: "stock", presence.MetadataKey: port + "-TOKEN"}}}
	probeAndRead := func() string {
		presenceHostOf(client).probe(instances)
		report := client.State()
		sections, _ := sdk.ReadSections[map[string]string](&report, presence.UnreachableSection)
		if len(sections) == 0 {
			return ""
		}
		return sections[0]["stock"]
	}
	eventually.True(t, "the report names the port", func() bool { return probeAndRead() == address })
	l, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	defer l.Close()
	eventually.True(t, "the report no longer names the port", func() bool { return probeAndRead() == "" })
}
