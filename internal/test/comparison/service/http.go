package main

import (
	"context"
	"errors"
	"net/http"
	"time"
)

func runHTTP(p *process) error {
	if *listen != "" {
		handler := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { answer(r.URL.RawQuery) })
		return p.serveHTTP(&http.Server{Addr: *listen, Handler: handler, ReadHeaderTimeout: time.Minute})
	}
	transport, host := p.httpTransport()
	go makeCalls(func(ctx context.Context, argument string) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+host+"/order?"+argument, nil)
		if err != nil {
			return err
		}
		response, err := transport.RoundTrip(request)
		if err != nil {
			return err
		}
		if response.StatusCode != http.StatusOK {
			err = errors.New(response.Status)
		}
		return errors.Join(err, response.Body.Close())
	})
	return p.awaitStop()
}
