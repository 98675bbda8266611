// Package javacaller controls a Java Dubbo consumer that does not use this module. It supports
// discovery by interface and by application, the triple protocol, and the load balancers of Dubbo.
// Tests use it to observe a release as a caller without the SDK. The same process can also be a
// plain Java Nacos client that reports each received list of instances.
package javacaller

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
)

// Config configures a caller.
type Config struct {
	// Registry is the address of Nacos, such as "127.0.0.1:8848".
	Registry string
	// Group is the Nacos group of the providers. The default is "DEFAULT_GROUP".
	Group string
	// Interface is the full name of the service, such as "bluegreen.shop.Order". If it is empty,
	// the caller can only Watch.
	Interface string
	// Methods are the methods of the service. They take and return a StringValue. Call and Load use
	// the first one.
	Methods []string
	// Mode is the mode of discovery. The default is [Interface].
	Mode string
	// Application is the name of the caller. The default is "java-caller".
	Application string
	// Request is the value that every call sends. The default is "java".
	Request string
	// Timeout is the timeout of one call. The default is 10 seconds.
	Timeout time.Duration
	// Retries is the number of retries on other providers. The default is 0.
	Retries int
	// LoadBalance is Dubbo's load balancer. The default is "random". For several, separated by
	// commas, the caller has one reference each. Call and Load use the first one, CallBy can use
	// any.
	LoadBalance string
	// Output, if set, receives the output of the libraries.
	Output io.Writer
}

// Modes of discovery.
const (
	Interface   = "interface"
	Application = "application"
)

// dubboDiscoveryModes contains Dubbo's names for the modes.
var dubboDiscoveryModes = map[string]string{Interface: "FORCE_INTERFACE", Application: "FORCE_APPLICATION"}

// startTimeout is the maximum time until a caller accepts commands.
const startTimeout = 5 * time.Minute

// Caller is a running Java process. Its methods may be called concurrently. The process executes
// commands one after another.
type Caller struct {
	cfg     Config
	dir     string
	process *proc.Process
	pipes   *processPipes
}

// Start starts a caller and stops it when the test ends. If the machine has no JDK or Maven, it
// skips the test, or fails it with BLUEGREEN_REQUIRE_REAL=1.
func Start(t testing.TB, cfg Config) *Caller {
	t.Helper()
	c, err := Run(context.Background(), cfg)
	var missing *javabundle.MissingError
	if errors.As(err, &missing) && !javabundle.IsSkipForbidden() {
		t.Skipf("JAVA CALLER NOT TESTED: %v\n(install the missing requirement and run `go test` in the integration directory again; set %s=1 to fail instead of skipping)", err, javabundle.ForbidSkipEnv)
	}
	if err != nil {
		t.Fatalf("failed to start the Java caller: %v", err)
	}
	t.Cleanup(c.Stop)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("last log lines of the Java caller:\n%s", c.process.Tail(25))
		}
	})
	return c
}

// Run starts a caller and returns when it accepts commands. At that time, it may not have found a
// provider yet. Stop must be called at the end.
func Run(ctx context.Context, cfg Config) (*Caller, error) {
	cfg = withDefaults(cfg)
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	files, err := resolveBundle(ctx, cfg)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "bluegreen-javacaller-")
	if err != nil {
		return nil, fmt.Errorf("javacaller: %w", err)
	}
	c := &Caller{cfg: cfg, dir: dir}
	if err := c.launch(ctx, files); err != nil {
		c.Stop()
		return nil, err
	}
	return c, nil
}

func withDefaults(cfg Config) Config {
	if cfg.Group == "" {
		cfg.Group = "DEFAULT_GROUP"
	}
	if cfg.Mode == "" {
		cfg.Mode = Interface
	}
	if cfg.Application == "" {
		cfg.Application = "java-caller"
	}
	if cfg.Request == "" {
		cfg.Request = "java"
	}
	if cfg.Timeout == 0 {
		cfg.Timeout = 10 * time.Second
	}
	if cfg.LoadBalance == "" {
		cfg.LoadBalance = "random"
	}
	return cfg
}

func (c *Caller) launch(ctx context.Context, files *javabundle.Resolved) error {
	l, ends, err := newProcessPipes()
	if err != nil {
		return fmt.Errorf("javacaller: %w", err)
	}
	c.pipes = l
	defer ends.close()
	c.process, err = proc.Start(proc.Config{
		Path: files.JavaPath, Args: c.javaArgs(files), Dir: c.dir, Env: []string{"DUBBO_IP_TO_BIND=127.0.0.1"},
		Stdin: ends.stdin, Stdout: ends.stdout, Output: c.cfg.Output,
	})
	if err != nil {
		return fmt.Errorf("javacaller: %w", err)
	}
	if _, err := l.awaitResponse(ctx, 0, c.process.Done()); err != nil {
		return fmt.Errorf("javacaller: %w\n%s", err, c.process.Tail(40))
	}
	return nil
}

func (c *Caller) javaArgs(files *javabundle.Resolved) []string {
	args := javabundle.JVMFlags(
		"-Xmx192m",
		"-Duser.home="+c.dir,
		"-Djava.io.tmpdir="+c.dir,
		"-DJM.LOG.PATH="+filepath.Join(c.dir, "logs"),
		"-DJM.SNAPSHOT.PATH="+c.dir,
		"-Ddubbo.application.service-discovery.migration="+dubboDiscoveryModes[c.cfg.Mode],
	)
	for name, value := range map[string]string{
		"registry": c.cfg.Registry, "group": c.cfg.Group, "interface": c.cfg.Interface, "application": c.cfg.Application, "mode": c.cfg.Mode,
		"request": c.cfg.Request, "loadbalance": c.cfg.LoadBalance,
		"timeoutMs": strconv.FormatInt(c.cfg.Timeout.Milliseconds(), 10), "retries": strconv.Itoa(c.cfg.Retries),
	} {
		args = append(args, "-Dbluegreen."+name+"="+value)
	}
	return append(args, "-cp", files.ClassPath(), "bluegreen.integration.Caller")
}

// Stop ends the process and deletes its files. It may be called twice.
func (c *Caller) Stop() {
	if c.pipes != nil {
		c.pipes.closeStdin()
	}
	if c.process != nil {
		c.process.Stop(3 * time.Second)
	}
	if c.pipes != nil {
		c.pipes.awaitReaderDone()
	}
	_ = os.RemoveAll(c.dir)
}
