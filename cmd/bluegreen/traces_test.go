package main

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// formatSpanJSON returns a span in the format of an OpenTelemetry Collector.
func formatSpanJSON(service, id, parent, trail, more string) string {
	return fmt.Sprintf(`{"resourceSpans":[{"resource":{"attributes":[{"key":"service.name","value":{"stringValue":%q}}]},"scopeSpans":[{"spans":[`+
		`{"traceId":"5b8efff798038103d269b633813fc60c","spanId":"%016s","parentSpanId":%q,"name":"get",`+
		`"attributes":[{"key":"bluegreen.trail","value":{"stringValue":%q}}]%s}]}]}]}`+"\n", service, id, parent, trail, more)
}

func TestCheckTraces(t *testing.T) {
	const corrected = `,"events":[{"name":"bluegreen.crossing","attributes":[{"key":"bluegreen.channel","value":{"stringValue":"checkout"}},` +
		`{"key":"bluegreen.color","value":{"stringValue":"green"}},{"key":"bluegreen.reason","value":{"stringValue":"corrected"}}]}]`
	const blue, green = "#7~checkout:b:3", "#7~checkout:g:3"
	child := formatSpanJSON("order", "2", "0000000000000001", green, "")
	for _, tt := range []struct {
		name, text, flags string
		code              int
		want              string
	}{
		{"none", formatSpanJSON("gateway", "1", "", green, "") + child, "", exit.OK, "no crossings"},
		{"allowed", formatSpanJSON("gateway", "1", "", blue, corrected) + child, "", exit.OK, "checkout  corrected  1          allowed"},
		{"corrected is not allowed", formatSpanJSON("gateway", "1", "", blue, corrected) + child, "--allow late,gap", exit.ProblemsFound, "not allowed"},
		{"unexplained", formatSpanJSON("gateway", "1", "", blue, "") + child, "", exit.ProblemsFound, "5b8efff798038103d269b633813fc60c checkout: blue → green, unexplained: gateway/blue get → order/green get"},
		{"as JSON", formatSpanJSON("gateway", "1", "", blue, "") + child, "-o json", exit.ProblemsFound, `"reason": "unexplained"`},
		{"cut", formatSpanJSON("gateway", "1", "", blue, "") + child[:200], "", exit.OK, "is truncated"},
		{"nothing to check", formatSpanJSON("gateway", "1", "", "", ""), "", exit.Failed, "no span has a routing decision"},
		{"no such reason", child, "--allow lat", exit.Usage, `--allow: "lat" is not a reason`},
		{"no file", "", "", exit.Usage, "FILE is missing"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			file := filepath.Join(t.TempDir(), "spans.json")
			if err := os.WriteFile(file, []byte(tt.text), 0o600); err != nil {
				t.Fatal(err)
			}
			args := append([]string{"check-traces"}, strings.Fields(tt.flags)...)
			if tt.text != "" {
				args = append(args, file)
			}
			var out strings.Builder
			if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, args); code != tt.code || !strings.Contains(out.String(), tt.want) {
				t.Errorf("exit code %d, want %d and %q:\n%s", code, tt.code, tt.want, &out)
			}
		})
	}
}

// The command serves metrics and accepts traces until it is interrupted.
func TestMetricsCommand(t *testing.T) {
	out, in := io.Pipe()
	done := make(chan int)
	ctx, stop := context.WithCancel(t.Context())
	d := &testCLI{t: t, backend: store.NewMemory()}
	go func() {
		done <- cli.Run(ctx, cli.Environment{Out: in, Err: io.Discard, Connect: d.connect}, []string{"metrics", "--listen", "127.0.0.1:0"})
	}()
	var url string
	if _, err := fmt.Fscanf(out, "%s", &url); err != nil {
		t.Fatal(err)
	}
	go func() { _, _ = io.Copy(io.Discard, out) }()
	defer in.Close()
	url = strings.TrimSuffix(url, "/metrics,")
	client := &http.Client{Timeout: time.Minute}
	defer client.CloseIdleConnections()
	ask := func(method, path, body, want string) {
		t.Helper()
		req, err := http.NewRequestWithContext(t.Context(), method, url+path, strings.NewReader(body))
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Content-Type", "application/json")
		res, err := client.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		defer res.Body.Close()
		text, _ := io.ReadAll(res.Body)
		if res.StatusCode != http.StatusOK || !strings.Contains(string(text), want) {
			t.Errorf("%s %s: %s, want %q in\n%s", method, path, res.Status, want, text)
		}
	}
	ask(http.MethodPost, "/v1/traces", formatSpanJSON("gateway", "1", "", "#7~checkout:b:3", ""), "{}")
	ask(http.MethodGet, "/metrics", "", "bluegreen_trace_spans_total 1")
	ask(http.MethodGet, "/metrics", "", "bluegreen_nacos_up 1")
	stop()
	if code := <-done; code != exit.OK {
		t.Errorf("exit code %d when interrupted, want %d", code, exit.OK)
	}
}
