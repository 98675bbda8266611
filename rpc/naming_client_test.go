package rpc

import (
	"slices"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

func TestCallAddresses(t *testing.T) {
	got := callAddresses(
		vo.RegisterInstanceParam{Ip: "10.0.0.1", Port: 20000},
		vo.RegisterInstanceParam{Ip: "::1", Port: 20000, Metadata: map[string]string{
			"dubbo.endpoints":                   `[{"port":20000,"protocol":"tri"},{"port":20001,"protocol":"dubbo"}]`,
			"dubbo.metadata-service.url-params": `{"port":"20002","protocol":"tri"}`,
		}},
	)
	slices.Sort(got)
	if want := []string{"10.0.0.1:20000", "[::1]:20000", "[::1]:20001", "[::1]:20002"}; !slices.Equal(slices.Compact(got), want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
