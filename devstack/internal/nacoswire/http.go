package nacoswire

import (
	"encoding/json"
	"net/http"
)

// Version is the version that the server reports.
const Version = "dev-embedded"

// routes returns the handler of the HTTP API. Other paths are reported as unknown requests and
// answered with status 501.
func (s *Server) routes() http.Handler {
	mux := http.NewServeMux()
	for pattern, h := range map[string]http.HandlerFunc{
		"GET /nacos/v1/cs/configs":           s.httpGetConfig,
		"POST /nacos/v1/cs/configs":          s.httpPublishConfig,
		"DELETE /nacos/v1/cs/configs":        s.httpRemoveConfig,
		"GET /nacos/v3/admin/cs/config/list": s.httpConfigList,
		"GET /nacos/v3/admin/cs/config/beta": writeNoBeta,

		"PUT /nacos/v1/ns/instance":            s.writeGone,
		"GET /nacos/v1/ns/instance/list":       s.httpInstances,
		"GET /nacos/v1/ns/service/list":        s.httpServices,
		"PUT /nacos/v3/admin/ns/instance":      s.httpAdminEditInstance,
		"GET /nacos/v3/admin/ns/instance/list": s.httpAdminInstances,
		"GET /nacos/v3/admin/ns/service":       s.httpAdminService,

		"POST /nacos/v1/auth/login":       s.httpLogin,
		"POST /nacos/v1/auth/users/login": s.httpLogin,
		"POST /nacos/v3/auth/user/login":  s.httpLogin,

		"GET /nacos/v1/console/health/readiness":   writeOK,
		"GET /nacos/v1/console/health/liveness":    writeOK,
		"GET /nacos/v2/console/health/readiness":   writeAdminOK,
		"GET /nacos/v2/console/health/liveness":    writeAdminOK,
		"GET /nacos/v3/admin/core/state/readiness": writeAdminOK,
		"GET /nacos/v3/admin/core/state/liveness":  writeAdminOK,
		"GET /nacos/v3/console/health/readiness":   writeAdminOK,
		"GET /nacos/v3/console/health/liveness":    writeAdminOK,
		"GET /nacos/v1/console/server/state":       s.httpState,
		"GET /nacos/v3/console/server/state":       s.httpState,
		"GET /nacos/v3/admin/core/state":           s.httpAdminState,
		"GET /nacos/v1/ns/operator/metrics":        s.httpMetrics,
		"GET /nacos/v3/admin/ns/ops/metrics":       s.httpAdminMetrics,
		"GET /nacos/v3/admin/ns/service/list":      s.httpAdminServices,
		"GET /nacos/v3/admin/cs/config":            s.httpAdminConfig,
		"POST /nacos/v3/admin/cs/config":           s.httpAdminPublish,
		"DELETE /nacos/v3/admin/cs/config":         s.httpAdminRemove,
	} {
		mux.HandleFunc(pattern, h)
	}
	mux.HandleFunc("/", http.NotFound) // as in Nacos, there is nothing outside of the context path
	mux.HandleFunc("/nacos/", func(w http.ResponseWriter, r *http.Request) {
		s.reportUnknownRequest("HTTP " + r.Method + " " + r.URL.Path)
		http.Error(w, "not implemented in the embedded server", http.StatusNotImplemented)
	})
	return http.MaxBytesHandler(mux, maxMessageSize)
}

// adminResponse is the envelope of answers in the v3 API.
type adminResponse struct {
	Code    int    `json:"code"`
	Message string `json:"message"`
	Data    any    `json:"data"`
}

// Codes of the v3 API.
const (
	adminCodeNotFound         = 20004
	adminCodeInvalidParameter = 10000
	adminCodeConflict         = 20005
	adminCodeServerError      = 30000 // also for a service or a cluster without instances
	adminCodeNoService        = 21008
	adminCodeInvalidWeight    = 21001
	adminCodeInstanceError    = 21004
)

// writeGone answers requests that exist only in the newer API. Nacos 3 answers in the same way,
// unless it is configured to support older clients.
func (s *Server) writeGone(w http.ResponseWriter, r *http.Request) {
	s.writeStatus(w, r, http.StatusGone)
}

// writeStatus writes the general error page of Nacos, which has no reason.
func (s *Server) writeStatus(w http.ResponseWriter, r *http.Request, status int) {
	writeJSON(w, status, map[string]any{
		"timestamp": s.clock.now().UTC().Format("2006-01-02T15:04:05.000Z07:00"), "status": status,
		"error": http.StatusText(status), "path": r.URL.Path,
	})
}

func writeOK(w http.ResponseWriter, _ *http.Request) { writeText(w, "OK") }

func writeAdminOK(w http.ResponseWriter, _ *http.Request) { writeAdminResult(w, "ok") }

func writeText(w http.ResponseWriter, s string) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	_, _ = w.Write([]byte(s))
}

func writeAdminResult(w http.ResponseWriter, data any) {
	writeJSON(w, http.StatusOK, adminResponse{Message: "success", Data: data})
}

func writeAdminError(w http.ResponseWriter, status, code int, err error) {
	writeJSON(w, status, adminResponse{Code: code, Message: err.Error()})
}

func writeJSON(w http.ResponseWriter, status int, v any) {
	w.Header().Set("Content-Type", "application/json; charset=utf-8")
	w.WriteHeader(status)
	_ = json.NewEncoder(w).Encode(v) // an error means that the client has disconnected
}

func (s *Server) stateFields() map[string]string {
	return map[string]string{
		"version": Version, "standalone_mode": "standalone", "startup_mode": "standalone",
		"function_mode": "All", "auth_enabled": "false",
	}
}

func (s *Server) httpState(w http.ResponseWriter, _ *http.Request) {
	writeJSON(w, http.StatusOK, s.stateFields())
}

func (s *Server) httpAdminState(w http.ResponseWriter, _ *http.Request) {
	writeAdminResult(w, s.stateFields())
}

// metrics returns the metrics. They contain numbers only if the request asks for them.
func (s *Server) metrics(r *http.Request) map[string]any {
	m := map[string]any{"status": "UP"}
	if r.FormValue("onlyStatus") == "false" {
		m["connectionBasedClientCount"] = len(s.Clients())
	}
	return m
}

func (s *Server) httpMetrics(w http.ResponseWriter, r *http.Request) {
	writeJSON(w, http.StatusOK, s.metrics(r))
}

func (s *Server) httpAdminMetrics(w http.ResponseWriter, r *http.Request) {
	writeAdminResult(w, s.metrics(r))
}
