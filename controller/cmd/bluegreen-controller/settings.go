package main

import (
	"cmp"
	"flag"
	"os"
	"slices"
	"strings"
	"unicode"

	corev1 "k8s.io/api/core/v1"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/controller/internal/policy"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

const (
	envRegistryNamespace = "BLUE_GREEN_REGISTRY_NAMESPACE"
	envRegistryGroup     = "BLUE_GREEN_REGISTRY_GROUP"
	defaultRegistryGroup = "DEFAULT_GROUP"
)

// settings has the values of the flags.
type settings struct {
	policy                       policy.Policy
	usesLeaderElection           bool
	metricsAddress, probeAddress string
	panelURL                     string

	registryAddress, registryNamespace, registryGroup string
}

func addFlags(f *flag.FlagSet) *settings {
	s := &settings{}
	list := func(into *[]string, name, usage string) {
		f.Func(name, usage, func(text string) error {
			*into = append(*into, strings.FieldsFunc(text, func(r rune) bool { return r == ',' || unicode.IsSpace(r) })...)
			return nil
		})
	}
	list(&s.policy.Channels, "channels", "comma-separated list of the Channel objects to manage, as namespace/name; namespace/* is allowed if only one namespace is listed")
	list(&s.policy.Origins, "allow-urls", "servers that plans may send requests to, such as http://prometheus:9090")
	list(&s.policy.Variables, "allow-variables", "environment variables that plans may use for notifications, as namespace/NAME")
	f.BoolVar(&s.policy.AllowsCommands, "allow-commands", false, "let plans run shell commands; the author of a plan then has all permissions of the controller")
	f.BoolVar(&s.usesLeaderElection, "leader-elect", true, "enable leader election, so that only one of several replicas is active")
	f.StringVar(&s.metricsAddress, "metrics-address", "127.0.0.1:8080", "listen address for /metrics; 0 disables the endpoint")
	f.StringVar(&s.probeAddress, "probe-address", "127.0.0.1:8081", "listen address for /healthz and /readyz")
	f.StringVar(&s.panelURL, "panel-url", "", "external URL of the panel, for links in notifications")
	f.StringVar(&s.registryAddress, "registry", "", "host:port[,host:port] of the Nacos server where services register (default: the server that stores the rules)")
	f.StringVar(&s.registryNamespace, "registry-namespace", os.Getenv(envRegistryNamespace), "ID of the Nacos namespace where services register (default: the namespace that stores the rules)")
	f.StringVar(&s.registryGroup, "registry-group", defaultRegistryGroup, "Nacos group where services register")
	return s
}

// newRegistry returns the reader of the instances. It uses the login of the Nacos with the rules.
func (s *settings) newRegistry(rules nacos.Config, reports *nacos.Nacos) *sources.Registry {
	cfg := rules
	if s.registryAddress != "" {
		cfg.Address, cfg.Endpoint = s.registryAddress, ""
	}
	cfg.Namespace = cmp.Or(s.registryNamespace, cfg.Namespace)
	return &sources.Registry{Nacos: cfg, Group: s.registryGroup, Reports: reports, Rules: &rules}
}

// podEnvironment returns the variables that tell a pod where Nacos is, and where to register. Pods need a
// login of their own.
func (s *settings) podEnvironment(cfg nacos.Config) []corev1.EnvVar {
	env := []corev1.EnvVar{
		{Name: nacos.EnvAddress, Value: cfg.Address}, {Name: nacos.EnvEndpoint, Value: cfg.Endpoint},
		{Name: nacos.EnvNamespace, Value: cfg.Namespace}, {Name: nacos.EnvGroup, Value: cfg.Group},
		{Name: nacos.EnvContextPath, Value: cfg.ContextPath}, {Name: nacos.EnvScheme, Value: cfg.Scheme},
	}
	if s.registryAddress == "" { // gRPC and HTTP servers register in the Nacos of the rules
		env = append(env, corev1.EnvVar{Name: envRegistryNamespace, Value: s.registryNamespace})
		if s.registryGroup != defaultRegistryGroup {
			env = append(env, corev1.EnvVar{Name: envRegistryGroup, Value: s.registryGroup})
		}
	}
	return slices.DeleteFunc(env, func(v corev1.EnvVar) bool { return v.Value == "" })
}
