package bluegreen

import (
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// withEnvironment applies the variables to the settings of a framework's registry. It checks the variables, but drops
// what the framework tolerates in its own settings: half of a login.
func withEnvironment(c nacos.Config) (nacos.Config, error) {
	if c.Username == "" && areUnset(nacos.EnvUsername, nacos.EnvPassword) {
		c.Password = ""
	}
	if (c.AccessKey == "" || c.SecretKey == "") && areUnset(nacos.EnvAccessKey, nacos.EnvSecretKey) {
		c.AccessKey, c.SecretKey = "", ""
	}
	return nacos.ConfigFromEnv(c)
}

func areUnset(first, second string) bool {
	return value.Getenv(first) == "" && value.Getenv(second) == ""
}
