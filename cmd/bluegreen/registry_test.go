package main

import (
	"bytes"
	"context"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/model"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/registry/guard"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// registerInstanceWithoutSDK registers an instance like a client without the SDK, until the test ends. The returned
// function registers it again with another weight.
func registerInstanceWithoutSDK(t *testing.T, addr, service, ip, zone string) (again func(weight float64)) {
	t.Helper()
	target := connect.Target{Nacos: nacos.Config{Address: addr}, RegistryGroup: "DEFAULT_GROUP"}
	proxy, end, err := target.RegistryReader().Open()
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(end)
	again = func(weight float64) {
		t.Helper()
		_, err := proxy.RegisterInstance(service, "DEFAULT_GROUP", model.Instance{
			Ip: ip, Port: 20880, Enable: true, Healthy: true, Ephemeral: true, Weight: weight, Metadata: map[string]string{"zone": zone, "weight": "100"},
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	again(1)
	return again
}

// safeBuffer is a buffer that a command can write while the test reads it.
type safeBuffer struct {
	mu     sync.Mutex
	buffer bytes.Buffer
}

func (s *safeBuffer) Write(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buffer.Write(p)
}

func (s *safeBuffer) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.buffer.String()
}

// triggerWriter is a buffer that calls a function when a command prints a text.
type triggerWriter struct {
	safeBuffer
	text    string
	onMatch func()
}

func (w *triggerWriter) Write(p []byte) (int, error) {
	if bytes.Contains(p, []byte(w.text)) {
		w.onMatch()
	}
	return w.safeBuffer.Write(p)
}

// A service without the SDK takes part in a release. Afterwards its instances are restored.
func TestGuardOverNacos(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testGuardOverNacos)
}

func testGuardOverNacos(t *testing.T) {
	srv := devstack.RunT(t)
	const record = "providers:org.example.Order::"
	again := registerInstanceWithoutSDK(t, srv.Addr(), record, "10.0.0.1", "blue")
	registerInstanceWithoutSDK(t, srv.Addr(), record, "10.0.0.2", "green")
	run := func(ctx context.Context, line string) (int, string) {
		var out safeBuffer
		code := cli.Run(ctx, cli.Environment{Out: &out, Err: &out}, append(strings.Fields(line), "--nacos", srv.Addr()))
		return code, out.String()
	}
	must := func(line string) string {
		t.Helper()
		code, out := run(t.Context(), line)
		if code != exit.OK {
			t.Fatalf("bluegreen %s: exit %d\n%s", line, code, out)
		}
		return out
	}
	is := func(when, ip string, enabled bool, weight float64, color string) {
		t.Helper()
		for _, i := range srv.Instances("", record) {
			if i.Ip == ip && (i.Enable != enabled || i.Weight != weight || i.Metadata["bg.color"] != color) {
				t.Errorf("%s: %s is enabled=%t weight=%g %q, want %t %g %q", when, ip, i.Enable, i.Weight, i.Metadata["bg.color"], enabled, weight, color)
			}
		}
	}
	must("settings --jitter-max 0s")
	ctx, stop := context.WithCancel(t.Context())
	var guarding sync.WaitGroup
	defer guarding.Wait()
	defer stop()
	guarding.Go(func() {
		if code, out := run(ctx, "registry guard order --record "+record+" --color-by metadata:zone --poll 50ms"); code != exit.OK {
			t.Errorf("guard: exit %d\n%s", code, out)
		}
	})
	const poll = " --poll 100ms --timeout 60s"
	const fast = " --settle 100ms --quiet 300ms" + poll
	must("channel create checkout --services order")
	eventually.True(t, "both colours have reported: the waits below expect them", func() bool {
		processes := must("get checkout -o json")
		return strings.Contains(processes, "10.0.0.1") && strings.Contains(processes, "10.0.0.2")
	})
	must("wait checkout" + fast)
	must("activate checkout --settle 100ms" + poll)
	is("active", "10.0.0.1", true, 100, "blue")
	is("active", "10.0.0.2", true, 100, "green")
	must("close checkout blue" + fast)
	is("blue closed", "10.0.0.1", false, 1, "blue")
	is("blue closed", "10.0.0.2", true, 100, "green")
	if code, out := run(t.Context(), "registry guard order --release --record "+record); code != exit.Refused || !strings.Contains(out, "the channel is active") {
		t.Errorf("release of an active service: exit %d\n%s", code, out)
	}
	must("open checkout blue --quiet 300ms" + poll)
	must("share checkout 1:1" + poll)
	must("promote checkout blue" + poll)
	must("finish checkout" + poll)
	stop()
	guarding.Wait()
	is("finished", "10.0.0.1", true, 100, "blue")
	// The provider registers again while the command waits, as it does after a reconnect.
	out := &triggerWriter{text: "Nacos discards", onMatch: func() { again(1) }}
	line := "registry guard order --release --wait 1ms --record " + record + " --nacos " + srv.Addr()
	if code := cli.Run(t.Context(), cli.Environment{Out: out, Err: out}, strings.Fields(line)); code != exit.OK || !strings.Contains(out.String(), out.text) {
		t.Fatalf("bluegreen %s: exit %d\n%s", line, code, out.String())
	}
	is("released", "10.0.0.1", true, 1, "")
	for _, i := range srv.Instances("", record) {
		if i.Metadata[guard.KeyGuard] != "" || i.Metadata["weight"] != "100" || i.Metadata["zone"] == "" {
			t.Errorf("released %s has metadata %v, want its own", i.Ip, i.Metadata)
		}
	}
	srv.StepClock(61 * time.Second)
	again(3)
	is("a minute later, by the provider's own word", "10.0.0.1", true, 3, "")
}

func TestGuardUsage(t *testing.T) {
	withCLI(t, func(_ *testing.T, d *testCLI) {
		for line, want := range map[string]string{
			"registry guard": "SERVICE is missing",
			"registry guard order --channel checkout":                         "cannot be combined with SERVICE or --record",
			"registry guard order --color-by zone":                            "want metadata:KEY",
			"registry guard order --color-by metadata:zone --blue 10.0.0.1":   "cannot be combined with --blue or --green",
			"registry guard order --blue 10.0.0":                              "want ip, ip:port or CIDR",
			"registry guard order --blue 10.0.0.1 --green 10.0.0.1":           "both blue and green",
			"registry guard order --color-by metadata:zone --full-weight 0":   "want 1 to 10000",
			"registry guard order --color-by metadata:zone --poll 0s":         "want more than 0",
			"registry guard order --color-by metadata:zone --admin http://":   "address",
			"registry guard order --blue 10.0.0.1:99999 --green 10.0.0.0/8":   "want ip, ip:port or CIDR",
			"registry guard order --blue 10.0.0.1 --green 10.0.0.2 --what-is": "unknown flag",
		} {
			d.expectExit(line, exit.Usage, want)
		}
	})
}

// registry restore makes Nacos forget edits from the console within a minute.
func TestRestoreOverNacos(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testRestoreOverNacos)
}

func testRestoreOverNacos(t *testing.T) {
	srv := devstack.RunT(t)
	registerInstanceWithoutSDK(t, srv.Addr(), "order", "10.0.0.1", "blue")
	registerInstanceWithoutSDK(t, srv.Addr(), "order", "10.0.0.2", "green")
	weight := 7.0
	for _, ip := range []string{"10.0.0.1", "10.0.0.2"} {
		if err := srv.UpdateInstance("", "order", ip, 20880, devstack.Overlay{Weight: &weight}); err != nil {
			t.Fatal(err)
		}
	}
	restore := func(line string, want int) {
		t.Helper()
		var out safeBuffer
		code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, append(strings.Fields("registry restore order --wait 1ms "+line), "--nacos", srv.Addr()))
		if code != want {
			t.Errorf("registry restore order %s: exit %d, want %d\n%s", line, code, want, out.String())
		}
	}
	restore("--instance 10.0.0.9:1", exit.Usage)
	restore("--instance 10.0.0.1:20880", exit.OK)
	srv.StepClock(61 * time.Second)
	restore("--instance 10.0.0.1:20880", exit.OK) // Nacos builds its lists again
	for _, i := range srv.Instances("", "order") {
		if want := map[string]float64{"10.0.0.1": 1, "10.0.0.2": 7}[i.Ip]; i.Weight != want || !i.Enable {
			t.Errorf("%s has weight %g, enabled=%t, want %g", i.Ip, i.Weight, i.Enable, want)
		}
	}
}
