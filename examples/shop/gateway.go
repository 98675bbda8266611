package main

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
)

// runGateway runs the entry point for requests. It is in no channel. Its middleware makes it the
// root of all requests, so it decides their colours.
func runGateway(ctx context.Context, spec childSpec) error {
	link, err := startSDKWithDubbo(spec)
	if err != nil {
		return err
	}
	consumer := spec
	consumer.Port = 0 // the port is used for HTTP
	ins, err := newInstance(consumer)
	if err != nil {
		return errors.Join(err, link.stop())
	}
	stubs, err := newStubs(ins, []string{"order"})
	if err != nil {
		return errors.Join(err, link.stop())
	}
	listener, err := net.Listen("tcp", net.JoinHostPort("127.0.0.1", strconv.Itoa(spec.Port)))
	if err != nil {
		return errors.Join(err, link.stop())
	}
	mux := http.NewServeMux()
	mux.Handle("GET /{operation}", link.tracer.Middleware()(newOrderHandler(stubs)))
	srv := &http.Server{Handler: mux, ReadHeaderTimeout: 5 * time.Second}
	served := make(chan error, 1)
	go func() { served <- srv.Serve(listener) }()
	report := newReporter()
	report.send(event{Ready: true})
	err = reportUntilStopped(ctx, link, report, served)
	return errors.Join(err, srv.Close())
}

// newOrderHandler calls order with the operation in the path. It answers with the tree of the processes that
// served the request.
func newOrderHandler(stubs map[string]*stub) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		answers, err := callAll(r.Context(), stubs, []call{{"order", r.PathValue("operation")}})
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		writeTree(w, answers[0])
	})
}

func writeTree(w http.ResponseWriter, tree *tally.CallNode) {
	text, err := tree.Encode()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	w.Header().Set("Content-Type", "application/json")
	_, _ = io.WriteString(w, text)
}
