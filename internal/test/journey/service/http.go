package main

import (
	"context"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/bghttp"
	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

func serveEntry(p *process) error { return p.app.ListenAndServe(newHTTPServer(p)) }

func serveHTTP(p *process) error { return bghttp.ListenAndServe(p.app, newHTTPServer(p)) }

func newHTTPServer(p *process) *http.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /order", func(w http.ResponseWriter, r *http.Request) {
		ctx, cancel := context.WithTimeout(r.Context(), callTimeout)
		defer cancel()
		work, _ := strconv.ParseInt(r.URL.Query().Get("work"), 10, 64)
		path, err := p.work(ctx, work)
		if err != nil {
			status := http.StatusInternalServerError
			if strings.Contains(err.Error(), string(script.Rejects)) { // callers pass it on
				status = http.StatusUnauthorized
			}
			http.Error(w, err.Error(), status)
			return
		}
		_, _ = io.WriteString(w, path)
	})
	return &http.Server{Addr: os.Getenv("LISTEN"), Handler: mux, ReadHeaderTimeout: callTimeout}
}

func dialHTTP(p *process) (call, error) {
	client := &http.Client{Transport: bghttp.Transport(p.app, nil, p.Next.Name)}
	return func(ctx context.Context, work int64) (string, error) {
		return script.Order(ctx, client, p.Next.Name, work)
	}, nil
}
