package policy

import (
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

func TestCheckPlanRejectsForbiddenURLsVariablesAndCommands(t *testing.T) {
	p := &Policy{Origins: []string{"http://prometheus.test:9090"}, Variables: []string{"shop/CHAT", "other/PAGER"}}
	for fields, refused := range map[string]string{
		`gates: [{name: a, prometheus: {address: "http://prometheus.test:9090", query: up, max: 1}}]`: "",
		`notify: [{urlFromEnv: CHAT}]`:                                           "",
		`notify: [{urlFromEnv: PAGER}]`:                                          "notify[0].urlFromEnv",
		`notify: [{urlFromEnv: CHAT, secretFromEnv: BLUE_GREEN_NACOS_PASSWORD}]`: "notify[0].secretFromEnv",
		`gates: [{name: a, command: env}]`:                                       "gates[0].command",
		`gates: [{name: a, warmUp: {command: env}}]`:                             "gates[0].warmUp.command",
		`gates: [{name: a, warmUp: {url: "http://{{host}}/"}}]`:                  "gates[0].warmUp.url",
		`gates: [{name: a, url: "http://prometheus.test:9090@other.test"}]`:      "gates[0].url",
		`gates: [{name: a, url: "http://prometheus.test:9091"}]`:                 "gates[0].url",
	} {
		parsed, err := plan.Parse("apiVersion: bluegreen/v1\nchannel: c\nrelease: r\nfirst: blue\ndeploy: {manual: true}\n" + fields)
		if err != nil {
			t.Fatal(err)
		}
		got := ""
		if err := p.CheckPlan("shop", parsed); err != nil {
			got, _, _ = strings.Cut(err.Error(), ":")
		}
		if got != refused {
			t.Errorf("%s: got a refusal of %q, want %q", fields, got, refused)
		}
	}
}

func TestTwoNamespacesCannotShareAChannelName(t *testing.T) {
	for channels, isValid := range map[string]bool{"shop/*": true, "shop/a pay/b": true, "shop/a pay/a": false, "shop/* pay/b": false, "shop": false, "": false} {
		if err := (&Policy{Channels: strings.Fields(channels)}).Validate(); (err == nil) != isValid {
			t.Errorf("%q: got %v, want valid = %v", channels, err, isValid)
		}
	}
}
