package sources

import (
	"context"
	"encoding/json"
	"slices"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/nacos/libraryclient"
	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

type fixedReports []sdk.Report

func (r fixedReports) Agents(context.Context) ([]sdk.Report, error) { return r, nil }

// registerStock registers an instance of the service stock until the test ends.
func registerStock(t *testing.T, cfg nacos.Config, group, name string) {
	t.Helper()
	opened, err := libraryclient.Open("", cfg.ClientParam)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = opened.Close() })
	eventually.NoError(t, "the instance is registered", func() error {
		_, err := opened.Client.RegisterInstance(vo.RegisterInstanceParam{
			GroupName: group, ServiceName: name, Ip: "127.0.0.1", Port: 1, Weight: 1, Enable: true, Healthy: true, Ephemeral: true,
			Metadata: map[string]string{registry.KeyService: "stock", registry.KeyColor: "blue"},
		})
		return err
	})
}

func TestRegistryFindsRecords(t *testing.T) {
	tier.Processes(t)
	for _, c := range []struct {
		name, namespace, group, record string
		section, content               string
	}{
		{"reported", "shop", "G", "depot", inventory.RecordsSection, `{"namespace":"shop","groups":{"G":["depot"]}}`},
		{"reported in public", "", "G", "depot", inventory.RecordsSection, `{"namespace":"public","groups":{"G":["depot"]}}`},
		{"reported without a namespace", "services", "G", "depot", inventory.RecordsSection, `{"groups":{"G":["depot"]}}`},
		{"too many to report", "shop", "G", "providers:a::", inventory.RecordsSection, `{"namespace":"shop","groups":{"G":null}}`},
		{"unreported gRPC record", "services", "", "stock.grpc", inventory.Section, `{}`},
		{"unreported record with a name of its own", "services", "", "depot", inventory.Section, `{"interfaces":{"depot":null}}`},
		{"unreported record next to the rules", "rules", "", "stock.grpc", inventory.Section, `{}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			address := devstack.RunT(t).Addr()
			registerStock(t, nacos.Config{Address: address, Namespace: c.namespace}, c.group, c.record)
			registerStock(t, nacos.Config{Address: address, Namespace: "staging"}, c.group, c.record)
			r := &Registry{
				Nacos: nacos.Config{Address: address, Namespace: "services"}, Group: "DEFAULT_GROUP",
				Rules: &nacos.Config{Address: address, Namespace: "rules"},
				Reports: fixedReports{{
					Identity: sdk.Identity{Service: "stock"}, Caps: []string{inventory.RecordsSection},
					Sections: map[string][]json.RawMessage{c.section: {[]byte(c.content)}},
				}},
			}
			if got, err := r.Instances(t.Context(), "stock"); err != nil || len(got) != 1 || got[0].Record != c.record {
				t.Errorf("got the instances %+v, %v; want one in record %s", got, err, c.record)
			}
			if got, err := r.Services(t.Context()); err != nil || !slices.Equal(got, []string{"stock"}) {
				t.Errorf("got the services %q, %v; want stock", got, err)
			}
		})
	}
}
