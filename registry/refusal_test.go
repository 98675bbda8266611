package registry

import (
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

func TestRefusalNamesTheLikelyReason(t *testing.T) {
	for want, p := range map[string]vo.RegisterInstanceParam{
		"IP address is empty": {},
		"has 1025 characters": {Ip: "10.0.0.1", Metadata: map[string]string{"k": strings.Repeat("x", 1024)}},
		"permissions":         {Ip: "10.0.0.1"},
	} {
		if err := explainRefusal(refusal.ErrUnexplained, p); refusal.IsRepeatable(err) != (want == "permissions") || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want a refusal with %q", err, want)
		}
	}
}
