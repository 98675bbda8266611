package bluegreen

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func TestVariablesAreCheckedButTheSettingsOfARegistryAreNot(t *testing.T) {
	writable := filepath.Join(t.TempDir(), "cache")
	for name, c := range map[string]struct {
		file, want      nacos.Config
		variable, value string
		wantErr         string
	}{
		"a key without a secret":      {file: nacos.Config{AccessKey: "k"}},
		"a password without a user":   {file: nacos.Config{Password: "p"}},
		"the secret in a variable":    {file: nacos.Config{AccessKey: "k"}, variable: nacos.EnvSecretKey, value: "s", want: nacos.Config{AccessKey: "k", SecretKey: "s"}},
		"the user in a variable":      {file: nacos.Config{Password: "p"}, variable: nacos.EnvUsername, value: "u", want: nacos.Config{Username: "u", Password: "p"}},
		"a variable without its pair": {variable: nacos.EnvAccessKey, value: "k", wantErr: "SecretKey"},
		"a folder":                    {file: nacos.Config{CacheDir: writable}, want: nacos.Config{CacheDir: writable}},
		"a folder in a variable":      {file: nacos.Config{CacheDir: "other"}, variable: nacos.EnvCacheDir, value: writable, want: nacos.Config{CacheDir: writable}},
		"an endpoint with a path":     {variable: nacos.EnvEndpoint, value: "e:1/nacos", wantErr: nacos.EnvEndpoint},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv(nacos.EnvAddress, "")
			if c.variable != "" {
				t.Setenv(c.variable, c.value)
			}
			c.file.Address, c.want.Address = "a:1", "a:1"
			got, err := withEnvironment(c.file)
			if c.wantErr != "" {
				if err == nil || !strings.Contains(err.Error(), c.wantErr) {
					t.Errorf("got %v, want an error with %q", err, c.wantErr)
				}
			} else if err != nil || got != c.want {
				t.Errorf("got %+v, %v; want %+v", got, err, c.want)
			}
		})
	}
}
