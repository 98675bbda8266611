package registry

import (
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestLaneRegistersWeightThatOtherCallersSkip(t *testing.T) {
	id := sdk.Identity{Service: "order", Lane: "f-1"}
	for key, want := range map[string]float64{"kind": 0, "dubbo.metadata.revision": 1, "interface": 1} {
		p := vo.RegisterInstanceParam{Weight: 100, Metadata: map[string]string{key: "x"}}
		applyState(&p, id, Wanted(sdk.NewRules(sdk.FromSource, sdk.Index{}, nil), id, FullWeight))
		if !p.Enable || p.Weight != want || p.Metadata[weightMetadataKey] != "0" {
			t.Errorf("a record with the key %s: got %+v, want it enabled with weight %v, and 0 in the metadata", key, p, want)
		}
	}
}
