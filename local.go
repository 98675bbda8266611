package bluegreen

import (
	"cmp"
	"context"
	"fmt"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
	"github.com/bluegreen-go/bluegreen/internal/process"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// EnvLocal is the name of the environment variable that lets a service run on a laptop, as with [WithLocal]. Its
// value is true or false. [Start] logs a warning for true. It returns an error if the process also has a colour, a lane
// or an address of Nacos for the SDK, or if it runs in a Kubernetes pod.
const EnvLocal = "BLUE_GREEN_LOCAL"

// envKubernetes is set in each pod.
const envKubernetes = "KUBERNETES_SERVICE_HOST"

// WithLocal makes the App run without any server, for tests. The App is ready at once, runs its jobs itself, and stops
// without a wait for callers. It registers nothing and leaves dubbo-go alone, so any number of such Apps can run in one
// process, also at the same time.
//
// The App ignores [WithNacos] and the SDK's environment variables. It has no colour and no channels, unless
// [WithIdentity] and [WithSource] set them.
func WithLocal() Option {
	return optionFunc(func(c *config) { c.mode.IsLocal, c.mode.IgnoresEnvironment = true, true })
}

// readLocalVariable applies [EnvLocal]. The identity must be known.
func (c *config) readLocalVariable() (err error) {
	if c.mode.IsLocal, err = value.Bool(cmp.Or(value.Getenv(EnvLocal), "false")); err != nil {
		return fmt.Errorf("bluegreen: %s: %w", EnvLocal, err)
	}
	if sign := c.signOfDeployment(); c.mode.IsLocal && sign != "" {
		return fmt.Errorf("bluegreen: %s is for a laptop, but this process %s; a deployed service would ignore releases, and each of its processes would run every job; unset %[1]s", EnvLocal, sign)
	}
	return nil
}

// signOfDeployment returns why the process seems to be part of a deployed service, or "".
func (c *config) signOfDeployment() string {
	switch {
	case c.identity.Color != sdk.Neutral:
		return fmt.Sprintf("has the colour %s (%s)", c.identity.Color, sdk.EnvColor)
	case c.identity.Lane != "":
		return fmt.Sprintf("has the lane %s (%s)", c.identity.Lane, sdk.EnvLane)
	case hasNacosAddress(c.nacos):
		return fmt.Sprintf("has an address of Nacos (%s, %s or WithNacos)", nacos.EnvAddress, nacos.EnvEndpoint)
	case value.Getenv(envKubernetes) != "":
		return "runs in a Kubernetes pod (" + envKubernetes + ")"
	}
	return ""
}

// finishLocalStart waits for the rules of a local App, so that it is ready when Start returns.
func (a *App) finishLocalStart(m process.Mode) {
	if !m.IgnoresEnvironment {
		a.client.Logger().Warn("bluegreen: " + EnvLocal + " is set, so this process takes no part in releases, and runs every job itself")
	}
	_ = a.client.WaitLoaded(context.Background()) // only a source of WithSource can fail, and the client logs that
}
