package dubbotest

import (
	"path/filepath"
	"strings"
	"time"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/graceful_shutdown"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/test/nacosclient"
	"github.com/bluegreen-go/bluegreen/registry"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// usesInstall reports whether the node starts the SDK the long way, for a setting that only this way has.
func (c *Config) usesInstall() bool {
	hasOwnAddresses := c.InstallAddr != "" || c.YAML != nil && c.YAML.InstallAddrs != nil
	return c.UseInstall || hasOwnAddresses || c.ReconcileSeconds > 0 || c.FullWeight > 0
}

// startEnvironment returns the variables with which a node keeps its files in its folder, and finds its group of the rules.
func (c *Config) startEnvironment() []string {
	env := []string{"XDG_CACHE_HOME=" + c.Dir, nacos.EnvCacheDir + "=" + filepath.Join(c.Dir, "cache"), nacos.EnvAddress + "=", nacos.EnvGroup + "=" + c.RulesGroup}
	if y := c.YAML; y != nil {
		env = append(env, nacos.EnvTLSCA+"="+y.CA, nacos.EnvTLSCert+"="+y.Cert, nacos.EnvTLSKey+"="+y.Key, nacos.EnvScheme+"="+y.Scheme)
	}
	return env
}

func (n *node) startSDK() error {
	opts := []sdk.Option{sdk.WithLastGoodFile(filepath.Join(n.cfg.Dir, "last-good.yaml"))}
	if n.cfg.PollMs > 0 {
		opts = append(opts, sdk.WithPollInterval(time.Duration(n.cfg.PollMs)*time.Millisecond))
	}
	if n.cfg.StartTimeoutMs > 0 {
		opts = append(opts, sdk.WithStartTimeout(time.Duration(n.cfg.StartTimeoutMs)*time.Millisecond))
	}
	if n.cfg.usesInstall() {
		return n.install(opts)
	}
	appOptions := []bluegreen.Option{bluegreen.WithClient(opts...), bluegreen.WithStopLimit(n.stopLimit())}
	if n.cfg.RulesAddr != "" || n.cfg.YAML != nil && n.cfg.YAML.RulesAddr != "" {
		appOptions = append(appOptions, bluegreen.WithNacos(n.rulesConfig()))
	}
	app, err := bluegreen.Start(n.cfg.App, appOptions...)
	if err != nil {
		return err
	}
	n.sdk, n.tracer, n.installed = app.Client(), app.Tracer(), extension.GetConfigPostProcessor("bluegreen").(*rpc.Installed)
	return nil
}

func (n *node) install(opts []sdk.Option) (err error) {
	if n.sdk, err = nacosclient.Start(n.cfg.App, n.rulesConfig(), opts...); err != nil {
		return err
	}
	n.tracer = tracing.New(n.sdk)
	var naming []registry.Option
	if n.cfg.ReconcileSeconds > 0 {
		naming = append(naming, registry.WithReconcileInterval(time.Duration(n.cfg.ReconcileSeconds)*time.Second))
	}
	if n.cfg.FullWeight > 0 {
		naming = append(naming, registry.WithFullWeight(n.cfg.FullWeight))
	}
	registries, err := n.registries()
	if err != nil {
		return err
	}
	n.installed, err = rpc.Install(n.tracer, registries, rpc.WithShutdown(n.stopNoticeOptions()...), rpc.WithRegistryOptions(naming...))
	return err
}

func (n *node) registry() rpc.Registry {
	address := n.cfg.InstallAddr
	if address == "" {
		address = n.cfg.Registry
	}
	return rpc.Registry{Address: address, Username: login.User, Password: login.Password, CacheDir: filepath.Join(n.cfg.Dir, "naming"), LogDir: filepath.Join(n.cfg.Dir, "log")}
}

func (n *node) stopLimit() time.Duration {
	if n.cfg.Overrides.StopWait > 0 {
		return n.cfg.Overrides.StopWait
	}
	return 40 * time.Second
}

// stopNoticeOptions returns the setting for [Config.SkipStopNotice].
func (n *node) stopNoticeOptions() []graceful_shutdown.Option {
	if !n.cfg.SkipStopNotice || n.cfg.WithoutSDK {
		return nil
	}
	return []graceful_shutdown.Option{graceful_shutdown.WithConsumerUpdateWaitTime(time.Millisecond)}
}

// shutdownOptions returns dubbo-go's own settings for the stop.
func (n *node) shutdownOptions() []dubbo.InstanceOption {
	opts := n.stopNoticeOptions()
	if wait := n.cfg.Overrides.StopWait; wait > 0 {
		opts = append(opts, graceful_shutdown.WithStepTimeout(wait), graceful_shutdown.WithTimeout(wait))
	}
	if opts == nil {
		return nil
	}
	return []dubbo.InstanceOption{dubbo.WithShutdown(opts...)}
}

// shutdownYAML returns the line for [Config.SkipStopNotice] in a file that has no such settings.
func (n *node) shutdownYAML() string {
	if n.stopNoticeOptions() == nil || strings.Contains(n.cfg.YAML.Text, "shutdown:") {
		return ""
	}
	return "\n  shutdown: {consumer-update-wait-time: 1ms}\n"
}
