package connect

import (
	"cmp"
	"errors"
	"os"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/spf13/pflag"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// defaultAddress is the default address of bluegreen dev.
const defaultAddress = "127.0.0.1:8848"

// envRegistryNamespace is the variable with the default of --registry-namespace.
const envRegistryNamespace = "BLUE_GREEN_REGISTRY_NAMESPACE"

// NacosFlags contains the flags that select the Nacos servers. A flag has priority over the
// environment variable with the same meaning.
type NacosFlags struct {
	flagSet        *pflag.FlagSet
	target         Target     // the settings of the registry
	stageOverrides plan.Nacos // from the stage of a plan; has priority over flags and variables
}

// flagsWithEnvVars lists the flags that correspond to variables of package sdk/nacos.
var flagsWithEnvVars = []struct {
	name, variable, usage string
	isBool                bool
}{
	{name: "nacos", variable: nacos.EnvAddress, usage: "host:port[,host:port] of Nacos (default " + defaultAddress + ")"},
	{name: "endpoint", variable: nacos.EnvEndpoint, usage: "host:port of an address server that lists the Nacos servers"},
	{name: "namespace", variable: nacos.EnvNamespace, usage: "id of the Nacos namespace with the rules"},
	{name: "group", variable: nacos.EnvGroup, usage: "Nacos group with the rules and reports (default BLUE_GREEN)"},
	{name: "user", variable: nacos.EnvUsername, usage: "user name for Nacos"},
	{name: "password", variable: nacos.EnvPassword, usage: "password for Nacos; prefer the variable " + nacos.EnvPassword},
	{name: "access-key", variable: nacos.EnvAccessKey, usage: "access key for Nacos"},
	{name: "secret-key", variable: nacos.EnvSecretKey, usage: "secret key for Nacos; prefer the variable " + nacos.EnvSecretKey},
	{name: "ram", variable: nacos.EnvRAM, usage: "use Alibaba Cloud's temporary credentials or role, from the variables ALIBABA_CLOUD_*", isBool: true},
	{name: "tls", variable: nacos.EnvTLS, usage: "connect to Nacos with TLS; implied by the other TLS flags", isBool: true},
	{name: "tls-ca", variable: nacos.EnvTLSCA, usage: "CA file for verifying the certificates of Nacos"},
	{name: "tls-cert", variable: nacos.EnvTLSCert, usage: "client certificate file, for mutual TLS"},
	{name: "tls-key", variable: nacos.EnvTLSKey, usage: "private key file for --tls-cert"},
	{name: "tls-insecure", variable: nacos.EnvTLSInsecure, usage: "do not verify the certificates of Nacos", isBool: true},
}

// NewNacosFlags defines the flags in a set of their own.
func NewNacosFlags() *NacosFlags {
	f := pflag.NewFlagSet("nacos", pflag.ContinueOnError)
	t := &NacosFlags{flagSet: f}
	for _, n := range flagsWithEnvVars {
		if n.isBool {
			f.Bool(n.name, false, n.usage)
		} else {
			f.String(n.name, "", n.usage)
		}
	}
	f.StringVar(&t.target.Registry, "registry", "", "host:port[,host:port] of the Nacos where services register (default: the Nacos of the rules)")
	f.StringVar(&t.target.RegistryNamespace, "registry-namespace", value.Getenv(envRegistryNamespace), "id of the namespace where services register (default: the namespace of the rules)")
	f.StringVar(&t.target.RegistryGroup, "registry-group", constant.DEFAULT_GROUP, "Nacos group where services register")
	return t
}

// FlagSet returns the flags, for a command to parse.
func (t *NacosFlags) FlagSet() *pflag.FlagSet { return t.flagSet }

// RegistryGroup returns the value of --registry-group.
func (t *NacosFlags) RegistryGroup() string { return t.target.RegistryGroup }

// ForStage returns a copy in which the settings from the stage of a plan have priority.
func (t *NacosFlags) ForStage(stage plan.Nacos) *NacosFlags {
	return &NacosFlags{flagSet: t.flagSet, target: t.target, stageOverrides: stage}
}

// Target returns the target that the plan's stage, the command line and the environment configure.
func (t *NacosFlags) Target() (Target, error) {
	target := t.target
	target.Registry = cmp.Or(t.stageOverrides.Registry, target.Registry)
	target.RegistryNamespace = cmp.Or(t.stageOverrides.RegistryNamespace, target.RegistryNamespace)
	for _, from := range t.stageOverrides.FromEnv {
		if value.Getenv(from) == "" {
			return Target{}, exit.Usagef("the plan's stage needs the environment variable %s, which is not set", from)
		}
	}
	var err error
	target.Nacos, err = nacos.ConfigFrom(t.lookupSetting, nacos.Config{Address: defaultAddress})
	if wrong, ok := errors.AsType[*nacos.ConfigError](err); ok {
		if name, _, given := t.flagForEnvVar(wrong.Env); given {
			wrong.Env = "--" + name
		}
	}
	if err != nil {
		return Target{}, exit.AsUsageError(err)
	}
	if dir := target.Nacos.CacheDir; dir != "" && !isWritable(dir) { // the clients work without files, and a full disk must not stop a rollback
		target.Nacos.CacheDir = ""
	}
	return target, nil
}

// isWritable reports whether a folder can be created in a directory. It creates the directory if needed.
func isWritable(dir string) bool {
	if os.MkdirAll(dir, 0o750) != nil {
		return false
	}
	folder, err := os.MkdirTemp(dir, "bluegreen-cli-")
	return err == nil && os.Remove(folder) == nil
}

// flagForEnvVar returns the flag that corresponds to a variable, and its value.
func (t *NacosFlags) flagForEnvVar(variable string) (name, value string, given bool) {
	for _, n := range flagsWithEnvVars {
		if n.variable == variable {
			f := t.flagSet.Lookup(n.name)
			return n.name, f.Value.String(), f.Changed
		}
	}
	return "", "", false
}

// lookupSetting returns the value of a variable from the stage of the plan, the command line or the
// environment, in this order.
func (t *NacosFlags) lookupSetting(variable string) string {
	if value := t.lookupInStage(variable); value != "" {
		return value
	}
	if variable == nacos.EnvEndpoint && t.stageOverrides.Address != "" {
		return ""
	}
	if _, value, given := t.flagForEnvVar(variable); given {
		return value
	}
	if variable == nacos.EnvAddress || variable == nacos.EnvEndpoint { // a flag for one of them replaces both variables
		for _, other := range []string{nacos.EnvAddress, nacos.EnvEndpoint} {
			if _, _, given := t.flagForEnvVar(other); given {
				return ""
			}
		}
	}
	return value.Getenv(variable)
}

// lookupInStage returns the value of a variable from the stage of a plan.
func (t *NacosFlags) lookupInStage(variable string) string {
	switch {
	case variable == nacos.EnvAddress && t.stageOverrides.Address != "":
		return t.stageOverrides.Address
	case variable == nacos.EnvNamespace && t.stageOverrides.Namespace != "":
		return t.stageOverrides.Namespace
	case t.stageOverrides.FromEnv[variable] != "":
		return value.Getenv(t.stageOverrides.FromEnv[variable])
	}
	return ""
}
