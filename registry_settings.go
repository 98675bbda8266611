package bluegreen

import (
	"os"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// withEnvironment applies the variables to the settings of a framework's registry. It checks the variables, but drops
// what the framework tolerates in its own settings: half of a login, and a folder that cannot be written.
func withEnvironment(c nacos.Config) (nacos.Config, error) {
	if c.Username == "" && areUnset(nacos.EnvUsername, nacos.EnvPassword) {
		c.Password = ""
	}
	if (c.AccessKey == "" || c.SecretKey == "") && areUnset(nacos.EnvAccessKey, nacos.EnvSecretKey) {
		c.AccessKey, c.SecretKey = "", ""
	}
	if c.CacheDir != "" && !isWritable(c.CacheDir) {
		c.CacheDir = ""
	}
	return nacos.ConfigFromEnv(c)
}

func areUnset(first, second string) bool {
	return value.Getenv(first) == "" && value.Getenv(second) == ""
}

// isWritable creates the folder if it is missing.
func isWritable(dir string) bool {
	if os.MkdirAll(dir, 0o750) != nil {
		return false
	}
	trial, err := os.MkdirTemp(dir, "bluegreen-")
	return err == nil && os.Remove(trial) == nil
}
