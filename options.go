package bluegreen

import (
	"fmt"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/process"
	"github.com/bluegreen-go/bluegreen/internal/process/attach"
	"github.com/bluegreen-go/bluegreen/internal/report/census"
	"github.com/bluegreen-go/bluegreen/internal/request/healthcheck"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// DefaultStopLimit is the default for the maximum time that [App.Serve] takes to stop. By default,
// Kubernetes kills a process 30 s after SIGTERM.
const DefaultStopLimit = 25 * time.Second

// EnvStopLimit is the name of the environment variable for the maximum time that stopping may take,
// such as 40s.
const EnvStopLimit = "BLUE_GREEN_STOP_LIMIT"

// Option configures [Start].
type Option interface{ apply(*config) }

type optionFunc func(*config)

func (f optionFunc) apply(c *config) { f(c) }

type config struct {
	identity      *sdk.Identity // nil: from the environment
	source        sdk.Source    // nil: Nacos
	nacos         nacos.Config
	clientOptions []sdk.Option
	stopLimit     time.Duration
	skipAdapters  bool
	intended      []string // the items of census.Env
	probeAddress  string   // "": no server for probes
	mode          process.Mode
}

// WithNacos sets the Nacos that contains the rules. Start uses it before the one in dubbo-go's
// configuration. Environment variables take precedence, see [nacos.ConfigFromEnv].
func WithNacos(c nacos.Config) Option { return optionFunc(func(to *config) { to.nacos = c }) }

// WithClient passes options to the client that follows the rules, such as [sdk.WithLogger].
func WithClient(opts ...sdk.Option) Option {
	return optionFunc(func(c *config) { c.clientOptions = append(c.clientOptions, opts...) })
}

// WithStopLimit sets the maximum time that the process takes to stop. The environment variable
// [EnvStopLimit] takes precedence, and the default is [DefaultStopLimit]. The limit must be shorter
// than the time after which the platform kills the process.
func WithStopLimit(d time.Duration) Option { return optionFunc(func(c *config) { c.stopLimit = d }) }

// WithIdentity sets the identity of the process, and replaces the one from the environment.
func WithIdentity(id sdk.Identity) Option {
	return optionFunc(func(c *config) { c.identity = &id })
}

// WithSource makes the process read the rules from a source instead of Nacos, such as an
// [sdk.MemorySource] in a test. Control does not see such a process, and the process does not store
// its rules in a file. Its timed jobs run only with [WithLocal]. If another App has dubbo-go, this one
// starts without it.
func WithSource(s sdk.Source) Option { return optionFunc(func(c *config) { c.source = s }) }

// WithoutAdapters prevents Start from attaching adapters. It is for programs that set them up
// themselves with more settings, for example with rpc.Install.
func WithoutAdapters() Option { return optionFunc(func(c *config) { c.skipAdapters = true }) }

// newConfig returns the configuration from the options and the environment.
func newConfig(service string, opts []Option) (c config, err error) {
	c.stopLimit = DefaultStopLimit
	for _, o := range opts {
		o.apply(&c)
	}
	c.mode.HasOwnSource = c.source != nil
	if !c.mode.IgnoresEnvironment {
		if err := c.readEnvironment(service); err != nil {
			return c, err
		}
	} else if c.identity == nil {
		c.identity = &sdk.Identity{Service: service}
	}
	if c.stopLimit <= 0 {
		return c, fmt.Errorf("bluegreen: the stop limit must be positive, got %v", c.stopLimit)
	}
	if c.mode.IsLocal && c.source == nil {
		c.source, err = sdk.NewMemorySource()
	}
	return c, err
}

// readEnvironment applies the environment variables.
func (c *config) readEnvironment(service string) (err error) {
	if text := value.Getenv(EnvStopLimit); text != "" {
		if c.stopLimit, err = value.Duration(text); err != nil {
			return fmt.Errorf("bluegreen: %s: %w", EnvStopLimit, err)
		}
	}
	if _, err := healthcheck.FromEnv(); err != nil {
		return fmt.Errorf("bluegreen: %w", err)
	}
	if c.intended, err = census.ParseIntended(value.Getenv(census.Env)); err != nil {
		return fmt.Errorf("bluegreen: %w", err)
	}
	if c.identity == nil {
		id, err := sdk.IdentityFromEnv(service)
		if err != nil {
			return err
		}
		c.identity = &id
	}
	c.probeAddress = value.Getenv(envProbeAddress)
	return c.readLocalVariable()
}

// adapters returns the adapters to attach.
func (c *config) adapters() []attach.Adapter {
	if c.skipAdapters || c.mode.IsLocal {
		return nil
	}
	return attach.All()
}

// hasNacosAddress reports whether the address of Nacos is known from the start.
func hasNacosAddress(c nacos.Config) bool {
	return c.Address != "" || c.Endpoint != "" || value.Getenv(nacos.EnvAddress) != "" || value.Getenv(nacos.EnvEndpoint) != ""
}
