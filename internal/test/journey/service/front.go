package main

import (
	"fmt"
	"hash/crc32"
	"io"
	"net/http"
	"os"
	"time"

	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// serveFront also serves a page whose script and style sheet have names that differ in each version.
func serveFront(p *process) error {
	server, asset := newHTTPServer(p), fmt.Sprintf("/assets/app-%x", crc32.ChecksumIEEE([]byte(p.version)))
	serveFile := func(path, kind, text string) {
		server.Handler.(*http.ServeMux).HandleFunc("GET "+path, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", kind)
			_, _ = io.WriteString(w, text)
		})
	}
	serveFile("/{$}", "text/html", fmt.Sprintf(`<!doctype html><title>%s</title><link rel=stylesheet href=%s.css><script src=%[2]s.js></script>`, p.version, asset))
	serveFile(asset+".js", "text/javascript", fmt.Sprintf("window.version = %q", p.version))
	serveFile(asset+".css", "text/css", fmt.Sprintf("body {--version:%s}", p.version))
	serveFile("/ping", "text/plain", os.Getenv("BLUE_GREEN_COLOR"))
	server.Handler.(*http.ServeMux).HandleFunc("POST /photos", receivePhoto)
	server.Handler.(*http.ServeMux).HandleFunc("GET /prices", p.streamPrices)
	return bghttp.ListenAndServe(p.app, server, bghttp.AsEntry(), bghttp.WithAssets("/assets/"), tracing.WithVisitorCookie(http.Cookie{}))
}

func receivePhoto(w http.ResponseWriter, r *http.Request) {
	r.Body = http.MaxBytesReader(w, r.Body, 1<<20)
	if err := r.ParseMultipartForm(1 << 10); err != nil { //nolint:gosec // the body is limited above
		http.Error(w, err.Error(), http.StatusRequestEntityTooLarge)
	}
}

// streamPrices sends JSON lines until the drain of its colour.
func (p *process) streamPrices(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("X-Accel-Buffering", "no")
	for draining := p.app.Draining(); http.NewResponseController(w).Flush() == nil; {
		select {
		case <-draining:
			return
		case <-time.After(time.Second):
			fmt.Fprintf(w, "{\"version\": %q}\n", p.version)
		}
	}
}
