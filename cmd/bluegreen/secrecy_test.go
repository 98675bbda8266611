package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/panel"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// markedSecret is in each input of these tests. The root package has the test for what users send to a service.
const markedSecret = "marked7Secret9x"

// fakeServers answers all HTTP requests of a test without a network. The host chat.example accepts messages, and the host
// down.example is unreachable. All others fail, and repeat the request in their answer.
type fakeServers struct {
	mu       sync.Mutex
	chat     string // the messages
	requests string // the URLs and the headers
}

func newFakeServers(t *testing.T) *fakeServers {
	s, before := &fakeServers{}, http.DefaultTransport
	http.DefaultTransport = s
	t.Cleanup(func() { http.DefaultTransport = before })
	return s
}

func (s *fakeServers) RoundTrip(r *http.Request) (*http.Response, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	request := fmt.Sprintln(r.URL, r.Header)
	s.requests += request
	switch r.URL.Host {
	case "chat.example":
		body, err := io.ReadAll(r.Body)
		s.chat += string(body) + "\n"
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, err
	case "down.example":
		return nil, errors.New("no route to the server")
	}
	return &http.Response{StatusCode: http.StatusBadRequest, Status: "400", Body: io.NopCloser(strings.NewReader("cannot serve " + request))}, nil
}

// recordingBackend keeps each version of each document, as the history of Nacos does.
type recordingBackend struct {
	*store.Memory

	mu        sync.Mutex
	published strings.Builder
}

func (b *recordingBackend) Publish(ctx context.Context, dataID, content, old string) error {
	b.mu.Lock()
	b.published.WriteString(content)
	b.mu.Unlock()
	return b.Memory.Publish(ctx, dataID, content, old)
}

// leakingScript prints the secret in the forms of everyday tools, and the bare value of a variable.
const leakingScript = `#!/bin/sh
secret=$(cat secret)
printf '%s\n' "  - name: DB_PASSWORD" "-   value: $secret" "+   value: $secret" "+ DB_PASSWORD_PROD=$secret" "\"password\" : \"$secret\"" \
	"  ~ password = \"$secret\" -> \"$secret\"" "DB_PASSWORD=a&$secret" "postgres://shop:$secret@db" "denied: $CI_TOKEN" "$SONAR_PROJECT_KEY is broken"
exit 1
`

// applyAndCollect applies a plan with these fields and three receivers. It returns all that has left the runner by its place,
// and the requests that the servers of the plan have got.
func applyAndCollect(t *testing.T, d *testCLI, fields string, wantCode int) (places map[string]string, requests string) {
	t.Helper()
	t.Setenv("CI_TOKEN", "ci-"+markedSecret)
	t.Setenv("PLAIN_NAME", "env-"+markedSecret) // only its use in a request shows that it is a secret
	t.Setenv("SONAR_PROJECT_KEY", "payment")
	t.Setenv("CHAT_URL", "http://chat.example/robot/"+markedSecret)
	if !strings.Contains(fields, "deploy:") {
		fields += "\ndeploy: {command: ./deploy.sh, versions: {order: v2, payment: v2}}"
	}
	if !strings.Contains(fields, "notify:") {
		fields += "\nnotify: [{urlFromEnv: CHAT_URL}, {url: 'http://refusing.example/$(PLAIN_NAME)', secretFromEnv: PLAIN_NAME}, {url: 'http://down.example/?a=$(PLAIN_NAME)'}]"
	}
	onFreshHost(t, map[string]string{
		"deploy.sh": deployScript, "leak.sh": leakingScript, "secret": markedSecret,
		"release.yaml": "apiVersion: bluegreen/v1\nchannel: checkout\nrelease: r1\nramp: {steps: [50], hold: 5s}\n" + fields + "\n",
	})
	servers, backend := newFakeServers(t), &recordingBackend{Memory: d.backend}
	d.adaptConnection = func(c *connect.Connection) { c.Backend = backend }
	<-time.After(time.Minute)
	d.mustRun("channel create checkout --services order,payment")

	code, output := d.execute(t.Context(), "apply release.yaml --fail-fast -v", nil)
	if code != wantCode {
		t.Fatalf("apply: exit %d, want %d\n%s", code, wantCode, output)
	}
	places = map[string]string{"apply": output, "panel": readPanelAsViewer(t, d)}
	for _, line := range []string{
		"lint release.yaml", "plan release.yaml", "apply release.yaml --dry-run", "status checkout -v", "status checkout -o json", "get checkout",
		"report checkout", "history checkout", "releases checkout -o json", "rollback checkout --dry-run",
	} {
		_, stdout, stderr := d.run(line)
		places[line] = stdout + stderr
	}
	places["Nacos"], places["chat"] = backend.published.String(), servers.chat
	return places, servers.requests
}

func readPanelAsViewer(t *testing.T, d *testCLI) (pages string) {
	t.Helper()
	token, secret, err := auth.NewToken("vic", auth.Viewer)
	if err != nil {
		t.Fatal(err)
	}
	panel, err := panel.New(store.New(d.backend), panel.WithTokens(token), panel.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		t.Fatal(err)
	}
	defer panel.Close()
	for _, path := range []string{"", "/history", "/commands"} {
		request, page := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://localhost/channels/checkout"+path, nil), httptest.NewRecorder()
		request.Header.Set("Authorization", "Bearer "+secret)
		if panel.ServeHTTP(page, request); page.Code != http.StatusOK {
			t.Errorf("the page %q has status %d", path, page.Code)
		}
		pages += page.Body.String()
	}
	return pages
}

// listenAsDeploymentServer returns an address for deploy.url. The runner checks that it can connect to it, and
// [fakeServers] answers its requests.
func listenAsDeploymentServer(t *testing.T) (address string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	return l.Addr().String()
}

func checkHasNoSecret(t *testing.T, places map[string]string) {
	t.Helper()
	for place, text := range places {
		if i := strings.Index(text, markedSecret); i >= 0 {
			t.Errorf("%s has the secret: %s", place, text[max(0, i-200):i+len(markedSecret)])
		}
	}
}

func TestNoSecretOfAPlanLeavesTheRunner(t *testing.T) {
	for field, text := range map[string]string{
		"deploy.command":               "deploy: {command: 'DB_PASSWORD=SECRET ./deploy.sh'}",
		"deploy.url":                   "deploy: {url: 'http://ci:SECRET@" + listenAsDeploymentServer(t) + "/build'}",
		"gates[0].command":             "gates: [{name: a, command: './leak.sh --token SECRET'}]",
		"gates[0].url":                 "gates: [{name: a, url: 'http://a.example/?token=SECRET'}]",
		"gates[0].prometheus.address":  "gates: [{name: a, prometheus: {address: 'http://a:SECRET@a.example', query: up, max: 1}}]",
		"gates[0].warmUp.url":          "gates: [{name: a, warmUp: {url: 'http://a.example/?api_key=SECRET'}}]",
		"gates[0].score.of[0].command": "gates: [{name: a, score: {floor: 1, of: [{name: b, command: 'mysql -pSECRET'}]}}]",
		"notify[0].url":                "notify: [{url: 'http://chat.example/robot/send?access_token=SECRET'}]",
		"a comment near line":          "# the old hook: http://chat.example/robot/send?access_token=SECRET",
	} {
		t.Run(field, func(t *testing.T) {
			withCLI(t, func(t *testing.T, d *testCLI) {
				places, _ := applyAndCollect(t, d, strings.ReplaceAll(text, "SECRET", markedSecret), exit.Refused)
				for _, line := range []string{"apply", "lint release.yaml", "plan release.yaml", "apply release.yaml --dry-run"} {
					checkContainsAll(t, places[line], field, "a credential")
				}
				checkHasNoSecret(t, places)
			})
		})
	}
}

func TestNoSecretOfAScriptOrAServerLeavesTheRunner(t *testing.T) {
	tier.Slow(t)
	ci := listenAsDeploymentServer(t)
	const policy = "name: a, patience: 1s, "
	for name, c := range map[string]struct{ fields, reason, request string }{
		"a deployment script":  {"deploy: {command: ./leak.sh, versions: {payment: v2}}", "payment is broken", ""},
		"a deployment server":  {"deploy: {url: 'http://" + ci + "/$(PLAIN_NAME)', versions: {payment: v2}}", "cannot serve", ci + "/env-"},
		"the script of a gate": {"gates: [{" + policy + "command: ./leak.sh}]", "payment is broken", ""},
		"the server of a gate": {"gates: [{" + policy + "url: 'http://a.example/?a=$(PLAIN_NAME)'}]", "cannot serve", "a.example/?a=env-"},
		"a header":             {"gates: [{" + policy + "url: 'http://a.example/', headersFromEnv: {X: PLAIN_NAME}}]", "cannot serve", "X:[env-"},
		"an unreachable gate":  {"gates: [{" + policy + "url: 'http://down.example/b/$(PLAIN_NAME)'}]", "no route", "down.example/b/env-"},
		"Prometheus":           {"gates: [{" + policy + "prometheus: {address: 'http://a:$(PLAIN_NAME)@a.example', query: up, max: 1}}]", "status 400", "a:env-"},
		"a warm-up":            {"gates: [{" + policy + "warmUp: {url: 'http://a.example/{{service}}?a=$(PLAIN_NAME)'}}]", "cannot serve", "?a=env-"},
	} {
		t.Run(name, func(t *testing.T) {
			withCLI(t, func(t *testing.T, d *testCLI) {
				places, requests := applyAndCollect(t, d, c.fields, exit.NeedsOperator)
				for _, place := range []string{"apply", "Nacos", "chat", "panel", "status checkout -v", "report checkout"} {
					if !strings.Contains(places[place], c.reason) {
						t.Errorf("%s lacks the reason %q:\n%s", place, c.reason, places[place])
					}
				}
				checkContainsAll(t, requests, c.request+markedSecret, "refusing.example/env-"+markedSecret, "down.example/?a=env-"+markedSecret)
				checkHasNoSecret(t, places)
			})
		})
	}
}
