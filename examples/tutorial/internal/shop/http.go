package shop

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"time"
)

// NewServer returns an HTTP server with the route /buy.
func NewServer(address net.Addr, buy func(context.Context) (string, error)) *http.Server {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /buy", func(w http.ResponseWriter, r *http.Request) {
		answer, err := buy(r.Context())
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		fmt.Fprint(w, answer)
	})
	return &http.Server{Addr: address.String(), Handler: mux, ReadHeaderTimeout: 5 * time.Second}
}

// Get returns the body of a successful GET request.
func Get(ctx context.Context, client *http.Client, url string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return "", err
	}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer func() { _ = response.Body.Close() }()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", fmt.Errorf("%s: %s", response.Status, body)
	}
	return string(body), err
}
