// Package javaprovider runs a Java Dubbo provider that does not use this module. Tests use it to
// show how a release works with services without the SDK.
package javaprovider

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/integration/internal/dubbojava"
	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/integration/internal/proc"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
)

// DubboVersion is the version of Dubbo that the provider uses.
const DubboVersion = dubbojava.Version

// Modes of registration.
const (
	Interface   = "interface"
	Application = "instance"
	All         = "all"
)

// dubboDiscoveryModes contains Dubbo's names for the modes of discovery.
var dubboDiscoveryModes = map[string]string{Interface: "FORCE_INTERFACE", Application: "FORCE_APPLICATION"}

// Config configures a provider.
type Config struct {
	// Registry is the address of Nacos, such as "127.0.0.1:8848".
	Registry string
	// Group is the Nacos group of the registration. The default is "DEFAULT_GROUP".
	Group string
	// Application is the name of the provider.
	Application string
	// Mode is the mode of registration. The default is [All].
	Mode string
	// Interface is the full name of the service. Methods are its methods, which take and return a
	// StringValue.
	Interface string
	Methods   []string
	// Port is the port of the triple protocol.
	Port int
	// Reply is the reply to every call.
	Reply string
	// Parameters are the Dubbo parameters of the service. In interface mode, Nacos stores them as
	// metadata of the instance. Keys and values must not contain commas.
	Parameters map[string]string
	// RemoteMetadata stores the metadata for consumers in application mode in Nacos instead of the
	// provider.
	RemoteMetadata bool
	// Calls lists interfaces with the same methods that the provider calls in each request, with
	// Discovery as the mode: [Interface] or [Application]. The provider then also reads Dubbo's routing
	// rules from Nacos. It appends the answers to Reply, in brackets and separated by ";". A request
	// "name=value" sets this attachment for the calls.
	Calls     []string
	Discovery string
	// Output, if set, receives the output of the libraries.
	Output io.Writer
}

// startTimeout is the maximum time until a provider is registered.
const startTimeout = 5 * time.Minute

//go:embed java/Provider.java
var javaSource []byte

func javaBundle() javabundle.Bundle { return dubbojava.Bundle("Provider", javaSource) }

// Prepare downloads and checks the provider's artifacts, which are those of the Java caller. Pass
// it to loopback.Main.
func Prepare(ctx context.Context) error {
	_, err := javaBundle().Resolve(ctx)
	return err
}

// Provider is a running Java process. Its methods may be called concurrently.
type Provider struct {
	Cfg Config

	dir     string
	process *proc.Process
	stdin   *os.File // the writing end
}

// Spawn starts a provider and stops it when the test ends. Ready waits for the provider. Spawn
// skips the test, or fails it with BLUEGREEN_REQUIRE_REAL=1, if the machine has no JDK, no Maven or
// no private networks. Dubbo does not accept a loopback address, so without a private network it
// would listen on all interfaces.
func Spawn(t testing.TB, cfg Config) *Provider {
	t.Helper()
	if !loopback.Private() {
		skipOrFail(t, errors.New("a private network is required, because Dubbo listens on all interfaces"))
	}
	p, err := Run(context.Background(), cfg)
	if _, missing := errors.AsType[*javabundle.MissingError](err); missing {
		skipOrFail(t, err)
	}
	if err != nil {
		t.Fatalf("failed to start the Java provider: %v", err)
	}
	t.Cleanup(p.Stop)
	t.Cleanup(func() {
		if t.Failed() {
			t.Logf("last log lines of the Java provider on port %d:\n%s", cfg.Port, p.process.Tail(25))
		}
	})
	return p
}

func skipOrFail(t testing.TB, err error) {
	t.Helper()
	if javabundle.IsSkipForbidden() {
		t.Fatalf("failed to start the Java provider: %v", err)
	}
	t.Skipf("JAVA PROVIDER NOT TESTED: %v\n(install the missing requirement and run `go test` in the integration directory again; set %s=1 to fail instead of skipping)", err, javabundle.ForbidSkipEnv)
}

// Run starts a provider. Stop must be called at the end.
func Run(ctx context.Context, cfg Config) (*Provider, error) {
	if cfg.Group == "" {
		cfg.Group = "DEFAULT_GROUP"
	}
	if cfg.Mode == "" {
		cfg.Mode = All
	}
	ctx, cancel := context.WithTimeout(ctx, startTimeout)
	defer cancel()
	b := javaBundle()
	for _, name := range append([]string{cfg.Interface}, cfg.Calls...) {
		var err error
		if b, err = dubbojava.WithInterface(b, name, cfg.Methods); err != nil {
			return nil, fmt.Errorf("javaprovider: %w", err)
		}
	}
	files, err := b.Resolve(ctx)
	if err != nil {
		return nil, err
	}
	dir, err := os.MkdirTemp("", "bluegreen-javaprovider-")
	if err != nil {
		return nil, fmt.Errorf("javaprovider: %w", err)
	}
	p := &Provider{Cfg: cfg, dir: dir}
	if err := p.launch(files); err != nil {
		p.Stop()
		return nil, fmt.Errorf("javaprovider: %w", err)
	}
	return p, nil
}

func (p *Provider) launch(files *javabundle.Resolved) error {
	childIn, in, err := os.Pipe()
	if err != nil {
		return err
	}
	defer childIn.Close()
	p.stdin = in
	p.process, err = proc.Start(proc.Config{
		Path: files.JavaPath, Args: p.javaArgs(files), Dir: p.dir, Stdin: childIn, Output: p.Cfg.Output,
	})
	return err
}

func (p *Provider) javaArgs(files *javabundle.Resolved) []string {
	args := javabundle.JVMFlags(
		"-Xmx192m",
		"-Duser.home="+p.dir,
		"-Djava.io.tmpdir="+p.dir,
		"-DJM.LOG.PATH="+filepath.Join(p.dir, "logs"),
		"-DJM.SNAPSHOT.PATH="+p.dir,
	)
	if step := dubboDiscoveryModes[p.Cfg.Discovery]; step != "" {
		args = append(args, "-Ddubbo.application.service-discovery.migration="+step)
	}
	metadata := ""
	if p.Cfg.RemoteMetadata {
		metadata = "remote"
	}
	for name, value := range map[string]string{
		"registry": p.Cfg.Registry, "group": p.Cfg.Group, "application": p.Cfg.Application, "mode": p.Cfg.Mode, "interface": p.Cfg.Interface,
		"port": strconv.Itoa(p.Cfg.Port), "reply": p.Cfg.Reply, "parameters": formatKeyValuePairs(p.Cfg.Parameters), "metadata": metadata,
		"calls": strings.Join(p.Cfg.Calls, ","),
	} {
		args = append(args, "-Dbluegreen."+name+"="+value)
	}
	return append(args, "-cp", files.ClassPath(), "bluegreen.integration.Provider")
}

// formatKeyValuePairs returns the entries as key=value, separated by commas.
func formatKeyValuePairs(m map[string]string) string {
	var all []string
	for _, k := range slices.Sorted(maps.Keys(m)) {
		all = append(all, k+"="+m[k])
	}
	return strings.Join(all, ",")
}

// Ready waits until the provider is registered.
func (p *Provider) Ready(t testing.TB) {
	t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), startTimeout)
	defer cancel()
	if _, err := p.process.WaitLine(ctx, "provider is ready"); err != nil {
		t.Fatalf("the Java provider on port %d did not become ready: %v", p.Cfg.Port, err)
	}
}

// Stop ends the process, which removes its registrations, and deletes its files. It may be called
// twice.
func (p *Provider) Stop() {
	if p.stdin != nil {
		_ = p.stdin.Close()
	}
	if p.process != nil {
		p.process.Stop(3 * time.Second)
	}
	_ = os.RemoveAll(p.dir)
}
