package naming

import (
	"fmt"
	"strings"
	"testing"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
)

// RAMConfigWithDefaults creates no client, so this test reaches no cloud.
func TestRAMConfigWithDefaults(t *testing.T) {
	for variables, want := range map[string]string{
		"":              "there are no credentials",
		"ACCESS_KEY_ID": "session ",
		"RAM_ROLE_NAME": "session ",
		"ROLE_ARN":      "can assume a RAM role only through OIDC",
		"ROLE_ARN OIDC_PROVIDER_ARN OIDC_TOKEN_FILE":                   "session bluegreen",
		"ROLE_ARN OIDC_PROVIDER_ARN OIDC_TOKEN_FILE ROLE_SESSION_NAME": "session given",
	} {
		for name := range strings.FieldsSeq("ACCESS_KEY_ID RAM_ROLE_NAME ROLE_ARN OIDC_PROVIDER_ARN OIDC_TOKEN_FILE ROLE_SESSION_NAME CREDENTIALS_URI SECRET_NAME") {
			t.Setenv("ALIBABA_CLOUD_"+name, "")
		}
		for name := range strings.FieldsSeq(variables) {
			t.Setenv("ALIBABA_CLOUD_"+name, "given")
		}
		ram, err := RAMConfigWithDefaults(&constant.RamConfig{}, "")
		got := fmt.Sprint(err)
		if err == nil {
			got = "session " + ram.RoleSessionName
		}
		if got != want && (err == nil || !strings.Contains(got, want)) {
			t.Errorf("%s: got %q, want %q", variables, got, want)
		}
	}
}
