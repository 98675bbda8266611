package readme

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"dubbo.apache.org/dubbo-go/v3"
	"dubbo.apache.org/dubbo-go/v3/client"
	_ "dubbo.apache.org/dubbo-go/v3/imports"
	"dubbo.apache.org/dubbo-go/v3/registry"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// envGreeter has the path of the built service. It is set only inside the network namespace.
const envGreeter = "BLUEGREEN_TEST_GREETER"

// The addresses in the README.
const (
	nacosAddress = "127.0.0.1:8848"
	greeterURL   = "http://127.0.0.1:20000/"
)

// The service of the README runs as it is printed. It has fixed ports on all interfaces, so the test runs itself
// again in a network namespace.
func TestGreeterAnswersAndStops(t *testing.T) {
	tier.Processes(t)
	if program := os.Getenv(envGreeter); program != "" {
		testGreeter(t, program)
		return
	}
	if out, err := inNetworkNamespace(t.Context(), "true").CombinedOutput(); err != nil {
		t.Skipf("the test needs unshare, ip and user namespaces: %v: %s", err, out)
	}
	dir := t.TempDir()
	program := filepath.Join(dir, "greeter")
	if out, err := exec.CommandContext(t.Context(), "go", "build", "-buildvcs=false", "-ldflags=-s -w", "-o", program, "./greeter").CombinedOutput(); err != nil {
		t.Fatalf("%v\n%s", err, out)
	}
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := inNetworkNamespace(t.Context(), self, "-test.run=^"+t.Name()+"$")
	cmd.Dir = dir
	cmd.Env = append(os.Environ(), envGreeter+"="+program, "XDG_CACHE_HOME="+dir, "DUBBO_IP_TO_REGISTRY=127.0.0.1", "BLUE_GREEN_COLOR=blue")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, out)
	}
}

func inNetworkNamespace(ctx context.Context, command ...string) *exec.Cmd {
	return exec.CommandContext(ctx, "unshare", append([]string{"--map-root-user", "--net", "sh", "-c", `ip link set lo up && exec "$0" "$@"`}, command...)...)
}

func testGreeter(t *testing.T, program string) {
	nacos := devstack.RunT(t, devstack.WithAddr(nacosAddress))
	greeter := exec.CommandContext(t.Context(), program)
	greeter.Stdout, greeter.Stderr = os.Stdout, os.Stderr
	if err := greeter.Start(); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the service is registered", func() bool { return len(nacos.Visible("DEFAULT_GROUP", "greeter")) > 0 })
	if reply, err := callGreeter(t.Context()); reply != "hello Ann" || err != nil {
		t.Errorf("got %q, %v; want hello Ann", reply, err)
	}

	checkHealth := func() string { return postJSON(t.Context(), "grpc.health.v1.Health/Check", `{"service":"Greeter"}`) }
	if got := checkHealth(); !strings.Contains(got, `"SERVING"`) {
		t.Errorf("before the stop, the health check got %s, want SERVING", got)
	}
	if err := greeter.Process.Signal(syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the health check fails", func() bool { return !strings.Contains(checkHealth(), `"SERVING"`) })
	if reply, err := callGreeterAt(t.Context(), "tri://127.0.0.1:20000"); reply != "hello Ann" || err != nil {
		t.Errorf("after the health check has failed: got %q, %v; want that the service still answers", reply, err)
	}
	if err := greeter.Wait(); err != nil {
		t.Errorf("the stop: %v", err)
	}
}

// callGreeter calls the service like the tutorial, without the SDK.
func callGreeter(ctx context.Context) (string, error) {
	instance, err := dubbo.NewInstance(dubbo.WithName("caller"), dubbo.WithRegistry(registry.WithNacos(), registry.WithAddress(nacosAddress)))
	if err != nil {
		return "", err
	}
	dialer, err := instance.NewClient(client.WithClientRequestTimeout(eventually.Limit))
	if err != nil {
		return "", err
	}
	return greet(ctx, dialer)
}

// callGreeterAt calls the service at a fixed address, as a load balancer does.
func callGreeterAt(ctx context.Context, url string) (string, error) {
	dialer, err := client.NewClient(client.WithClientURL(url))
	if err != nil {
		return "", err
	}
	return greet(ctx, dialer, client.WithIDL("non-IDL")) //nolint:staticcheck // deprecated, but dubbo-go v3.3.3 needs it
}

func greet(ctx context.Context, dialer *client.Client, opts ...client.ReferenceOption) (reply string, err error) {
	conn, err := dialer.Dial("Greeter", append(opts, client.WithSerialization("hessian2"))...)
	if err != nil {
		return "", err
	}
	err = conn.CallUnary(ctx, []any{"Ann"}, &reply, "Greet")
	return reply, err
}

// postJSON returns the body of the response, or the text of an error.
func postJSON(ctx context.Context, path, body string) string {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, greeterURL+path, strings.NewReader(body))
	if err != nil {
		return err.Error()
	}
	request.Header.Set("Content-Type", "application/json")
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err.Error()
	}
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	return fmt.Sprint(string(text), err)
}
