package nacos

import (
	"errors"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// The environment variables that [ConfigFromEnv] reads. [ConfigFrom] uses the same names.
const (
	EnvAddress     = "BLUE_GREEN_NACOS_ADDR"         // Config.Address
	EnvEndpoint    = "BLUE_GREEN_NACOS_ENDPOINT"     // Config.Endpoint
	EnvNamespace   = "BLUE_GREEN_NACOS_NAMESPACE"    // Config.Namespace
	EnvGroup       = "BLUE_GREEN_NACOS_GROUP"        // Config.Group
	EnvUsername    = "BLUE_GREEN_NACOS_USERNAME"     // Config.Username
	EnvPassword    = "BLUE_GREEN_NACOS_PASSWORD"     //nolint:gosec // Config.Password; the name of a variable, no secret
	EnvAccessKey   = "BLUE_GREEN_NACOS_ACCESS_KEY"   // Config.AccessKey
	EnvSecretKey   = "BLUE_GREEN_NACOS_SECRET_KEY"   //nolint:gosec // Config.SecretKey; the name of a variable, no secret
	EnvRAM         = "BLUE_GREEN_NACOS_RAM"          // Config.RAM, true or false
	EnvContextPath = "BLUE_GREEN_NACOS_CONTEXT_PATH" // Config.ContextPath
	EnvScheme      = "BLUE_GREEN_NACOS_SCHEME"       // Config.Scheme
	EnvTimeout     = "BLUE_GREEN_NACOS_TIMEOUT"      // Config.Timeout, such as 3s
	EnvCacheDir    = "BLUE_GREEN_NACOS_CACHE_DIR"    // Config.CacheDir
	EnvLogDir      = "BLUE_GREEN_NACOS_LOG_DIR"      // Config.LogDir
	EnvTLS         = "BLUE_GREEN_NACOS_TLS"          // Config.TLS.Enable, true or false; unset: true if another of TLS is set
	EnvTLSCA       = "BLUE_GREEN_NACOS_TLS_CA"       // Config.TLS.CaFile
	EnvTLSCert     = "BLUE_GREEN_NACOS_TLS_CERT"     // Config.TLS.CertFile
	EnvTLSKey      = "BLUE_GREEN_NACOS_TLS_KEY"      // Config.TLS.KeyFile
	EnvTLSInsecure = "BLUE_GREEN_NACOS_TLS_INSECURE" // Config.TLS.TrustAll, true or false
)

// ConfigFromEnv returns the configuration from the environment. defaults provides the values of
// variables that are empty or not set. If the environment sets an address or an endpoint, it
// replaces both of these in defaults. ConfigFromEnv also validates the result. An error is a
// [*ConfigError] that names the variable and contains no secrets.
//
// White space around a value and one pair of quotes are removed, because Secrets, ConfigMaps and
// files often contain them.
func ConfigFromEnv(defaults Config) (Config, error) { return ConfigFrom(value.Getenv, defaults) }

// ConfigFrom works like [ConfigFromEnv] but calls lookup to read the variables, for example to
// check flags before the environment. lookup returns "" for a variable that is not set.
func ConfigFrom(lookup func(name string) string, defaults Config) (Config, error) {
	e := envReader{lookup: lookup, variableByField: map[string]string{}}
	c := defaults
	e.readAddresses(&c)
	e.readString("Namespace", EnvNamespace, &c.Namespace)
	e.readString("Group", EnvGroup, &c.Group)
	e.readString("Username", EnvUsername, &c.Username)
	e.readString("Password", EnvPassword, &c.Password)
	e.readString("AccessKey", EnvAccessKey, &c.AccessKey)
	e.readString("SecretKey", EnvSecretKey, &c.SecretKey)
	e.readString("ContextPath", EnvContextPath, &c.ContextPath)
	e.readString("Scheme", EnvScheme, &c.Scheme)
	e.readString("CacheDir", EnvCacheDir, &c.CacheDir)
	e.readString("LogDir", EnvLogDir, &c.LogDir)
	e.readDuration("Timeout", EnvTimeout, &c.Timeout)
	e.readRAM(&c)
	e.readTLS(&c)
	if e.err != nil {
		return Config{}, e.err
	}
	if err := e.validate(c); err != nil {
		return Config{}, err
	}
	return c.normalizeAddress()
}

// envReader sets fields and records the variable that each value came from.
type envReader struct {
	lookup          func(string) string
	variableByField map[string]string
	err             error // the first error
}

func (e *envReader) readString(field, name string, to *string) bool {
	v := e.lookup(name)
	if v == "" {
		return false
	}
	*to = v
	e.variableByField[field] = name
	return true
}

func (e *envReader) readDuration(field, name string, to *time.Duration) {
	var v string
	if !e.readString(field, name, &v) {
		return
	}
	d, err := value.Duration(v)
	if err != nil {
		e.recordError(field, name, err)
		return
	}
	*to = d
}

func (e *envReader) readBool(field, name string, to *bool) bool {
	var v string
	if !e.readString(field, name, &v) {
		return false
	}
	b, err := value.Bool(v)
	if err != nil {
		e.recordError(field, name, err)
		return false
	}
	*to = b
	return true
}

func (e *envReader) recordError(field, name string, err error) {
	if e.err == nil {
		e.err = &ConfigError{Field: field, Env: name, Err: err}
	}
}

func (e *envReader) readAddresses(c *Config) {
	var address, endpoint string
	a, b := e.readString("Address", EnvAddress, &address), e.readString("Endpoint", EnvEndpoint, &endpoint)
	if a || b {
		c.Address, c.Endpoint = address, endpoint
	}
}

func (e *envReader) readRAM(c *Config) {
	var isEnabled bool
	switch given := e.readBool("RAM", EnvRAM, &isEnabled); {
	case given && !isEnabled:
		c.RAM = nil
	case given && c.RAM == nil:
		c.RAM = &constant.RamConfig{}
	}
}

func (e *envReader) readTLS(c *Config) {
	given := e.readString("TLS.CaFile", EnvTLSCA, &c.TLS.CaFile)
	given = e.readString("TLS.CertFile", EnvTLSCert, &c.TLS.CertFile) || given
	given = e.readString("TLS.KeyFile", EnvTLSKey, &c.TLS.KeyFile) || given
	given = e.readBool("TLS.TrustAll", EnvTLSInsecure, &c.TLS.TrustAll) || given
	if !e.readBool("TLS.Enable", EnvTLS, &c.TLS.Enable) {
		c.TLS.Enable = c.TLS.Enable || given
	} else if !c.TLS.Enable { // explicitly disabled, even if other TLS variables are set
		c.TLS.CaFile, c.TLS.CertFile, c.TLS.KeyFile, c.TLS.TrustAll = "", "", "", false
		c.TLS.Appointed = true
	}
}

// validate returns the error that Open would return, with the name of the variable.
func (e *envReader) validate(c Config) error {
	c, err := c.withDefaults()
	if err == nil {
		_, err = c.parseServers()
	}
	if err == nil && e.variableByField["Endpoint"] != "" && strings.Contains(c.Endpoint, "/") {
		err = newEndpointError(c.Endpoint) // nacos-sdk-go adds /nacos to a path, so a copied one is nearly always wrong
	}
	if wrong, ok := errors.AsType[*ConfigError](err); ok {
		wrong.Env = e.variableByField[wrong.Field]
		if wrong.Field == "Address" && c.Address == "" {
			wrong.Err = errors.New("no address is configured: set " + EnvAddress)
		}
	}
	return err
}
