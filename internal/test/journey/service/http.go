package main

import (
	"context"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

func serveEntry(p *process) error {
	if p.app == nil {
		return servePlain(p)
	}
	return p.app.ListenAndServe(newHTTPServer(p))
}

func servePlain(p *process) error { return newHTTPServer(p).ListenAndServe() }

func serveHTTP(p *process) error {
	server := newHTTPServer(p)
	if mux := server.Handler; p.Oversight == script.HiddenRoutes {
		server.Handler = http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { mux.ServeHTTP(w, r.WithContext(r.Context())) })
	}
	return bghttp.ListenAndServe(p.app, server)
}

// statusClientLeft is what gateways usually write when their client has left.
const statusClientLeft = 499

func newHTTPServer(p *process) *http.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /order", func(w http.ResponseWriter, r *http.Request) {
		work, _ := strconv.ParseInt(r.URL.Query().Get("work"), 10, 64)
		if work == script.HeldWork && p.Adapter == script.Entry {
			p.hold()
		}
		ctx, cancel := context.WithTimeout(r.Context(), callTimeout)
		defer cancel()
		path, err := p.work(ctx, work)
		if err != nil {
			status := http.StatusInternalServerError
			if strings.Contains(err.Error(), string(script.Rejects)) { // callers pass it on
				status = http.StatusUnauthorized
			}
			if p.Adapter == script.Entry && r.Context().Err() != nil {
				status = statusClientLeft
			}
			http.Error(w, err.Error(), status)
			return
		}
		_, _ = io.WriteString(w, path)
	})
	return &http.Server{Addr: os.Getenv("LISTEN"), Handler: mux, ReadHeaderTimeout: callTimeout}
}

// hold blocks while [script.HoldFile] exists.
func (p *process) hold() {
	p.record(script.Held, script.HeldWork)
	for _, err := os.Stat(script.HoldFile); err == nil; _, err = os.Stat(script.HoldFile) {
		time.Sleep(100 * time.Millisecond)
	}
}

func dialHTTP(p *process) (call, error) {
	if p.Next.Oversight == script.PlainClient || p.Next.Oversight == script.PlainReceiver { // such a server does not register
		return p.callPlainHTTP, nil
	}
	client := &http.Client{Transport: bghttp.Transport(p.app, nil, p.Next.Name)}
	return func(ctx context.Context, work int64) (string, error) {
		return script.Order(ctx, client, p.Next.Name, work)
	}, nil
}
