package health

import (
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"

	"github.com/bluegreen-go/bluegreen/internal/process/readiness"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The paths, relative to the path at which the handler is mounted.
const (
	PathAlive = "/healthz"
	PathReady = "/readyz"
	PathState = "/state"
)

// Handler returns a handler that serves the client's state. To mount it at a prefix, use
// [http.StripPrefix]. It answers GET and HEAD requests. It may be used concurrently, even after
// the client has shut down.
func Handler(client *sdk.Client) http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET "+PathAlive, func(w http.ResponseWriter, _ *http.Request) { writeText(w, http.StatusOK, "alive") })
	mux.HandleFunc("GET "+PathReady, func(w http.ResponseWriter, _ *http.Request) {
		ready, why := Ready(client)
		code := http.StatusOK
		if !ready {
			code = http.StatusServiceUnavailable
		}
		writeText(w, code, why)
	})
	mux.HandleFunc("GET "+PathState, func(w http.ResponseWriter, _ *http.Request) { serveState(w, client) })
	return mux
}

// Ready reports whether the process has rules and is not shutting down, with a short reason. The
// origin of the rules does not matter: after the start timeout, a process follows the last good
// rules or assumes that no channel is active. A process is also not ready while Nacos refuses its first
// registration, or a subscription at its start.
//
// A process whose source is still not open a start timeout after the call of [sdk.Client.Run] is ready without rules,
// unless it needs Nacos to register or to find a service.
//
// A process that starts during an outage of Nacos without saved instance lists is not ready until it knows its
// providers. An outage has no effect on a process that has been ready before it.
func Ready(client *sdk.Client) (ok bool, why string) {
	if client.State().Leaving {
		return false, "shutting down"
	}
	origin, checks := client.Rules().Origin(), client.Process().Readiness
	if err := checks.Probe(origin != sdk.NotLoaded); err != nil {
		if cause := client.Links().Source.Err; cause != nil && errors.Is(err, readiness.ErrNoRules) {
			return false, err.Error() + ": " + cause.Error()
		}
		return false, err.Error()
	}
	if origin == sdk.FromSource || origin == sdk.NotLoaded {
		checks.EndStart()
	}
	return true, "ready, rules: " + origin.String()
}

func writeText(w http.ResponseWriter, code int, s string) {
	writeResponse(w, code, "text/plain; charset=utf-8", s+"\n")
}

func serveState(w http.ResponseWriter, client *sdk.Client) {
	body, err := json.MarshalIndent(StateOf(client), "", "  ")
	if err != nil {
		writeText(w, http.StatusInternalServerError, err.Error())
		return
	}
	writeResponse(w, http.StatusOK, "application/json", string(body)+"\n")
}

// writeResponse writes a short answer. A write error is ignored, because it only means that the client has
// disconnected.
func writeResponse(w http.ResponseWriter, code int, kind, body string) {
	h := w.Header()
	h.Set("Content-Type", kind)
	h.Set("Content-Length", strconv.Itoa(len(body)))
	h.Set("Cache-Control", "no-store")
	h.Set("X-Content-Type-Options", "nosniff")
	w.WriteHeader(code)
	_, _ = io.WriteString(w, body)
}
