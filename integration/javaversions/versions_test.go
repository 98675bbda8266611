package javaversions

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/integration/internal/program"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/registry/javarule"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

const bluegreenCommand program.Command = "cmd/bluegreen"

func TestMain(m *testing.M) {
	os.Exit(loopback.Shared(m, nacos.Prepare, Prepare, bluegreenCommand.Build))
}

// cluster has the channel shop with order and stock, under a guard. cart is outside the channel.
type cluster struct {
	t                  *testing.T
	java               *javabundle.Resolved
	command, registry  string
	connectionFlags    []string
	order, stock, cart string
}

func newCluster(t *testing.T, version string) *cluster {
	t.Helper()
	java, err := resolve(t.Context(), version)
	if err == nil && !loopback.Private() {
		err = &javabundle.MissingError{Requirement: "private networks", Err: errors.New("the service listens on all interfaces")}
	}
	if _, isMissing := errors.AsType[*javabundle.MissingError](err); isMissing && !javabundle.IsSkipForbidden() {
		t.Skipf("DUBBO %s NOT TESTED: %v", version, err)
	}
	command, buildErr := bluegreenCommand.Path()
	if err = errors.Join(err, buildErr); err != nil {
		t.Fatal(err)
	}
	suffix := strings.ReplaceAll(version, ".", "")
	c := &cluster{t: t, java: java, command: command, registry: nacos.Shared(t).Addr(), order: "order" + suffix, stock: "stock" + suffix, cart: "cart" + suffix}
	c.connectionFlags = []string{"--nacos", c.registry, "--group", "BG_DUBBO_" + suffix}
	c.mustRun("channel", "create", "shop", "--services", c.order+","+c.stock)
	c.start(proc.Config{Path: command, Args: append([]string{"registry", "guard", "--channel", "shop"}, c.connectionFlags...)})
	return c
}

func (c *cluster) run(args ...string) (string, error) {
	cmd := exec.CommandContext(c.t.Context(), c.command, append(args, c.connectionFlags...)...)
	cmd.Env = append(os.Environ(), "XDG_STATE_HOME="+c.t.TempDir())
	out, err := cmd.CombinedOutput()
	return string(out), err
}

func (c *cluster) mustRun(args ...string) {
	c.t.Helper()
	if out, err := c.run(args...); err != nil {
		c.t.Fatalf("%q: %v\n%s", args, err, out)
	}
}

func (c *cluster) start(cfg proc.Config) *proc.Process {
	c.t.Helper()
	p, err := proc.Start(cfg)
	if err != nil {
		c.t.Fatal(err)
	}
	c.t.Cleanup(p.Kill)
	return p
}

// startService blocks until the service is registered. One without a colour sends the attachment of a blue request.
func (c *cluster) startService(name, color, callee string) *proc.Process {
	c.t.Helper()
	cfg := proc.Config{Path: c.java.JavaPath, Dir: c.t.TempDir()}
	cfg.Args = javabundle.JVMFlags("-Xmx192m", "-Duser.home="+cfg.Dir, "-Djava.io.tmpdir="+cfg.Dir,
		"--add-opens=java.base/java.lang=ALL-UNNAMED", "--add-opens=java.base/java.math=ALL-UNNAMED",
		"-Ddubbo.application.logger=slf4j", "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
		"-Dbluegreen.registry="+c.registry, fmt.Sprint("-Dbluegreen.port=", freeport.New(c.t)),
		"-Dbluegreen.name="+name, "-Dbluegreen.color="+color, "-Dbluegreen.callee="+callee)
	if color == "" {
		cfg.Args = append(cfg.Args, "-Dbluegreen.attachment="+javarule.Attachment("shop"))
	} else {
		cfg.Env = []string{"DUBBO_LABELS=bg.service=" + name + ";bg.color=" + color + ";bg.version=v1"}
	}
	cfg.Args = append(cfg.Args, "-cp", c.java.ClassPath(), "bluegreen.versions.Service")
	p := c.start(cfg)
	if _, err := p.WaitLine(c.t.Context(), "service is ready"); err != nil {
		c.t.Fatal(err)
	}
	return p
}

// awaitColors waits until the last three samples of a caller have reached exactly these colours.
func (c *cluster) awaitColors(caller *proc.Process, colors string) {
	c.t.Helper()
	const samples = 3
	eventually.NoError(c.t, "the calls reach "+colors, func() error {
		if strings.Count(caller.Tail(samples), "reached ["+colors+"]") < samples {
			return errors.New(caller.Tail(20))
		}
		return nil
	})
}

func TestCallsKeepTheirColour(t *testing.T) {
	for _, version := range []string{oldestVersion, newestVersion} {
		t.Run(version, func(t *testing.T) {
			c := newCluster(t, version)
			c.startService(c.stock, "blue", "")
			c.startService(c.stock, "green", "")
			colorByCaller := map[*proc.Process]string{
				c.startService(c.order, "blue", c.stock):  "blue",
				c.startService(c.order, "green", c.stock): "green",
				c.startService(c.cart, "", c.stock):       "blue",
			}
			for caller := range colorByCaller {
				c.awaitColors(caller, "blue, green")
			}
			c.mustRun("registry", "java", "shop", "--applications", c.cart)
			c.mustRun("activate", "shop", "--stable", "green")
			for caller, color := range colorByCaller {
				c.awaitColors(caller, color)
			}
		})
	}
}

func TestOldVersionIsRefusedByName(t *testing.T) {
	c := newCluster(t, refusedVersion)
	c.startService(c.cart, "", "")
	c.startService(c.order, "blue", "")
	plan := filepath.Join(t.TempDir(), "plan.yaml")
	const text = "apiVersion: bluegreen/v1\nchannel: shop\nrelease: v2\nfirst: blue\ndeploy: {command: 'true'}\nramp: {startRate: 1, steps: [50], hold: 15s}\n"
	if err := os.WriteFile(plan, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	const named = " runs Dubbo " + refusedVersion
	eventually.NoError(t, "plan names the version", func() error {
		if out, _ := c.run("plan", plan); !strings.Contains(out, c.order+named) {
			return errors.New(out)
		}
		return nil
	})
	for application, args := range map[string][]string{c.order: {"apply", plan}, c.cart: {"registry", "java", "shop", "--applications", c.cart}} {
		if out, err := c.run(args...); err == nil || !strings.Contains(out, application+named) {
			t.Errorf("%q: got %v and %q, want a refusal with the version", args, err, out)
		}
	}
}
