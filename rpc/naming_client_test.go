package rpc

import (
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"
)

func TestMetadataPort(t *testing.T) {
	for params, want := range map[string]string{`{"port":"20002","protocol":"tri"}`: "20002", "{}": "", "": ""} {
		if got := metadataPort(vo.RegisterInstanceParam{Metadata: map[string]string{"dubbo.metadata-service.url-params": params}}); got != want {
			t.Errorf("%s: got %q, want %q", params, got, want)
		}
	}
}
