package rpc_test

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol"
	"dubbo.apache.org/dubbo-go/v3/registry"
	"dubbo.apache.org/dubbo-go/v3/server"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/rpc/internal/falsewarning"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// envRunAsService makes the test binary run as a service: "SERVICE METADATA NACOS PORT".
const envRunAsService = "BLUEGREEN_TEST_QUIET"

// A provider and a caller with the default loggers print no warning between start and SIGTERM, apart from
// the false ones of plain dubbo-go.
func TestHealthyProcessesLogNoWarning(t *testing.T) {
	tier.Processes(t)
	if settings := os.Getenv(envRunAsService); settings != "" {
		if err := runWithDefaults(settings); err != nil {
			t.Fatal(err)
		}
		os.Exit(0) // before the check for leaks: dubbo-go leaves goroutines
	}
	t.Parallel()
	for _, metadata := range []string{"local", "remote"} {
		t.Run(metadata+" metadata", func(t *testing.T) {
			t.Parallel()
			w := newTestRegistry(t)
			_, stopProvider := startWithDefaults(t, "greeter", metadata, w.nacosServer.Addr())
			eventually.True(t, "the provider is registered", func() bool { return len(w.nacosServer.Instances("DEFAULT_GROUP", "greeter")) > 0 })
			output, stopCaller := startWithDefaults(t, "gateway", metadata, w.nacosServer.Addr())
			eventually.True(t, "the caller has a reply", func() bool { return strings.Contains(output(), "reply: ") })
			stopCaller()
			stopProvider()
		})
	}
}

var warningPattern = regexp.MustCompile(`(?m)^.*(WARN|ERROR).*$`)

// startWithDefaults starts a process. stop ends it and checks its output.
func startWithDefaults(t *testing.T, service, metadata, nacos string) (output func() string, stop func()) {
	t.Helper()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), exe, "-test.run=^TestHealthyProcessesLogNoWarning$")
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), sdk.EnvColor+"=blue", "XDG_CACHE_HOME="+cmd.Dir, "HOME="+cmd.Dir, "BLUE_GREEN_NACOS_TIMEOUT=2m",
		fmt.Sprintf("%s=%s %s %s %d", envRunAsService, service, metadata, nacos, freeport.New(t)))
	log, err := os.Create(filepath.Join(cmd.Dir, "output"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	cmd.Stdout, cmd.Stderr = log, log
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = cmd.Wait() })
	output = func() string {
		text, _ := os.ReadFile(log.Name())
		return string(text)
	}
	return output, func() {
		_ = cmd.Process.Signal(syscall.SIGTERM) // Wait returns the reason if the process has ended
		if err := cmd.Wait(); err != nil {
			t.Errorf("%s: %v\n%s", service, err, output())
		}
		for _, line := range warningPattern.FindAllString(output(), -1) {
			message := line[strings.LastIndex(line, "\t")+1:]
			if !falsewarning.Matches(message) && !strings.Contains(line, "the traffic rules are not loaded") { // correct on a slow machine
				t.Errorf("%s logs: %.400s", service, line)
			}
		}
	}
}

type Greeter struct{}

func (Greeter) Greet(_ context.Context, name string) (string, error) { return "hello " + name, nil }

// runWithDefaults runs a provider or its caller with the default loggers.
func runWithDefaults(settings string) error {
	var service, metadata, nacos string
	var port int
	if _, err := fmt.Sscan(settings, &service, &metadata, &nacos, &port); err != nil {
		return err
	}
	app, err := bluegreen.Start(service)
	if err != nil {
		return err
	}
	where := []registry.Option{registry.WithNacos(), registry.WithAddress(nacos), registry.WithTimeout(eventually.Limit)}
	if service == "greeter" {
		where = append(where, registry.WithRegisterServiceAndInterface())
	}
	opts := []dubbo.InstanceOption{
		dubbo.WithName(service),
		dubbo.WithRegistry(where...),
		dubbo.WithProtocol(protocol.WithTriple(), protocol.WithIp("127.0.0.1"), protocol.WithPort(port)),
	}
	if metadata == "remote" {
		opts = append(opts, dubbo.WithRemoteMetadata())
	}
	instance, err := dubbo.NewInstance(opts...)
	if err != nil {
		return err
	}
	if service == "gateway" {
		return app.Serve(func() error {
			reply, err := greet(instance)
			fmt.Println("reply:", reply, err)
			if err != nil {
				return err
			}
			select {}
		})
	}
	srv, err := instance.NewServer()
	if err != nil {
		return err
	}
	if err := srv.RegisterService(Greeter{}, server.WithInterface("x.greeter"), server.WithSerialization(constant.Hessian2Serialization)); err != nil {
		return err
	}
	return app.Serve(srv.Serve)
}

func greet(instance *dubbo.Instance) (reply string, err error) {
	cli, err := instance.NewClient(client.WithClientRequestTimeout(eventually.Limit))
	if err != nil {
		return "", err
	}
	conn, err := cli.NewService(&Greeter{}, client.WithInterface("x.greeter"), client.WithSerialization(constant.Hessian2Serialization))
	if err != nil {
		return "", err
	}
	err = conn.CallUnary(context.Background(), []any{"caller"}, &reply, "Greet")
	return reply, err
}
