package health_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/report/wiretext"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/health"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func channel(stage sdk.PerColor[sdk.Stage], blue, green int) *sdk.Channel {
	return &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 7, State: sdk.Active,
		Services: []string{"order"}, Share: sdk.PerColor[int]{Blue: blue, Green: green}, Stage: stage, WhenEmpty: sdk.UseOther,
	}
}

func start(t testing.TB, source sdk.Source, id sdk.Identity) *sdk.Client {
	t.Helper()
	return sdktest.NewClient(t, id, source)
}

func sendRequest(h http.Handler, method, path string) *httptest.ResponseRecorder {
	w := httptest.NewRecorder()
	h.ServeHTTP(w, httptest.NewRequest(method, path, nil))
	return w
}

// A drained process in a synctest bubble, through all of its states.
func TestReadiness(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source, err := sdk.NewMemorySource(channel(sdk.PerColor[sdk.Stage]{Blue: sdk.Out, Green: sdk.Full}, 0, 1))
		if err != nil {
			t.Fatal(err)
		}
		source.SetError(errors.New("away"))
		client := start(t, source, sdk.Identity{Service: "order", Color: sdk.Blue})
		h := health.Handler(client)
		want := func(when string, code int, text string) {
			t.Helper()
			synctest.Wait()
			got := sendRequest(h, http.MethodGet, health.PathReady)
			if got.Code != code || !strings.Contains(got.Body.String(), text) {
				t.Errorf("%s: %d %q, want %d with %q", when, got.Code, got.Body, code, text)
			}
			if got := sendRequest(h, http.MethodGet, health.PathAlive); got.Code != http.StatusOK {
				t.Errorf("%s: alive %d, want 200", when, got.Code)
			}
		}
		want("source away", http.StatusServiceUnavailable, "not been loaded yet: away")
		source.SetError(nil)
		time.Sleep(10 * time.Second)
		want("drained", http.StatusOK, "source")
		source.SetError(errors.New("away again"))
		time.Sleep(time.Hour)
		want("source away again", http.StatusOK, "source")
		state := health.StateOf(client)
		if state.Source.Error != "away again" || state.Source.Since == nil || time.Since(*state.Source.Since) < 50*time.Minute {
			t.Errorf("source %+v, want the error and since when", state.Source)
		}
		if err := client.Shutdown(t.Context()); err != nil {
			t.Fatal(err)
		}
		want("shut down", http.StatusServiceUnavailable, "shutting down")
	})
}

// After the start timeout, the process works without a source and reports it.
func TestReadyWithoutSource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		source, err := sdk.NewMemorySource()
		if err != nil {
			t.Fatal(err)
		}
		source.SetError(errors.New("away"))
		client := start(t, source, sdk.Identity{Service: "order"})
		defer client.Shutdown(t.Context())
		time.Sleep(time.Minute)
		if ok, why := health.Ready(client); !ok || !strings.Contains(why, "assumed") {
			t.Errorf("ready %t %q, want ready with assumed rules", ok, why)
		}
	})
}

func TestState(t *testing.T) {
	source, err := sdk.NewMemorySource(channel(sdk.Both(sdk.Full), 1, 99))
	if err != nil {
		t.Fatal(err)
	}
	client := start(t, source, sdk.Identity{Service: "order", Color: sdk.Green, Version: "v2", Host: "h", PID: 3, Boot: "b"})
	defer client.Shutdown(t.Context())
	if err := client.WaitLoaded(t.Context()); err != nil {
		t.Fatal(err)
	}
	client.AddPart("rpc", sdk.PartFunc(func(*sdk.Channel) []sdk.Blocker { return []sdk.Blocker{wiretext.NoInstance.New("payment/blue")} }))
	client.Activity().Counter("checkout").Begin(sdk.Green)
	server := httptest.NewServer(http.StripPrefix("/bluegreen", health.Handler(client)))
	defer server.Close()
	var got map[string]any
	for deadline := time.Now().Add(time.Minute); ; {
		res, err := server.Client().Get(server.URL + "/bluegreen/state")
		if err != nil {
			t.Fatal(err)
		}
		body, _ := io.ReadAll(res.Body)
		res.Body.Close()
		if kind := res.Header.Get("Content-Type"); res.StatusCode != http.StatusOK || kind != "application/json" {
			t.Fatalf("%d %s", res.StatusCode, kind)
		}
		got = map[string]any{}
		if err := json.Unmarshal(body, &got); err != nil {
			t.Fatal(err)
		}
		blind := fmt.Sprint(got["channels"].([]any)[0].(map[string]any)["blind"])
		if blind == "[payment/blue]" {
			break
		}
		if time.Now().After(deadline) {
			t.Fatalf("blind %s in %s", blind, body)
		}
	}
	ch := got["channels"].([]any)[0].(map[string]any)
	for name, pair := range map[string][2]any{
		"identity.color": {got["identity"].(map[string]any)["color"], "green"},
		"origin":         {got["origin"], "source"},
		"adapters":       {got["adapters"], []any{"rpc"}},
		"problems":       {got["problems"], []any{}},
		"source":         {got["source"], map[string]any{"location": "", "error": ""}},
		"empty":          {got["empty"], false},
		"revision":       {ch["revision"], 7.0},
		"member":         {ch["member"], true},
		"converged":      {ch["converged"], false},
		"share":          {ch["share"], map[string]any{"blue": 1.0, "green": 99.0}},
		"stage":          {ch["stage"], map[string]any{"blue": "full", "green": "full"}},
		"inFlight":       {ch["inFlight"], map[string]any{"blue": 0.0, "green": 1.0}},
		"starts":         {ch["starts"], map[string]any{"blue": 0.0, "green": 1.0}},
	} {
		if got, want := fmt.Sprint(pair[0]), fmt.Sprint(pair[1]); got != want {
			t.Errorf("%s = %s, want %s", name, got, want)
		}
	}
}

func TestMethodsAndPaths(t *testing.T) {
	source, err := sdk.NewMemorySource()
	if err != nil {
		t.Fatal(err)
	}
	client := start(t, source, sdk.Identity{Service: "order"})
	defer client.Shutdown(t.Context())
	h := health.Handler(client)
	for _, path := range []string{health.PathAlive, health.PathReady, health.PathState} {
		for _, method := range []string{http.MethodPost, http.MethodPut, http.MethodDelete} {
			if got := sendRequest(h, method, path); got.Code != http.StatusMethodNotAllowed || got.Header().Get("Allow") == "" {
				t.Errorf("%s %s: %d, want 405 with Allow", method, path, got.Code)
			}
		}
	}
	server := httptest.NewServer(h)
	defer server.Close()
	res, err := server.Client().Head(server.URL + health.PathState)
	if err != nil || res.StatusCode != http.StatusOK || res.ContentLength <= 0 {
		t.Errorf("HEAD: %v, %v, want 200 with a length", res, err)
	}
	for _, path := range []string{"/", "/state/x", "/healthz/"} {
		if got := sendRequest(h, http.MethodGet, path); got.Code != http.StatusNotFound {
			t.Errorf("GET %s: %d, want 404", path, got.Code)
		}
	}
}

// The handler is mounted at a prefix of an existing server.
func ExampleHandler() {
	source, err := sdk.NewMemorySource()
	if err != nil {
		fmt.Println(err)
		return
	}
	client, err := sdk.NewClient(sdk.Identity{Service: "gateway"}, source, sdk.WithLastGoodFile(""), sdk.WithLogger(slog.New(slog.DiscardHandler)))
	if err != nil {
		fmt.Println(err)
		return
	}
	ctx := context.Background()
	defer client.Shutdown(ctx)
	if err := client.WaitLoaded(ctx); err != nil {
		fmt.Println(err)
		return
	}

	mux := http.NewServeMux()
	mux.Handle("/bluegreen/", http.StripPrefix("/bluegreen", health.Handler(client)))

	w := httptest.NewRecorder()
	mux.ServeHTTP(w, httptest.NewRequest(http.MethodGet, "/bluegreen/readyz", nil))
	fmt.Println(w.Code, strings.TrimSpace(w.Body.String()))
	// Output: 200 ready, rules: source
}
