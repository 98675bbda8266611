package nacos

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"strconv"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/login"
)

// findExternalServer returns the running server that [login.ExternalEnv] names.
func findExternalServer(ctx context.Context) (*Server, error) {
	host, portText, splitErr := net.SplitHostPort(login.External)
	port, portErr := strconv.Atoi(portText)
	if errors.Join(splitErr, portErr) != nil {
		return nil, fmt.Errorf("%s has the address %q; want [USER:PASSWORD@]HOST:PORT", login.ExternalEnv, login.External)
	}
	s := &Server{opts: Options{Host: host}, port: port}
	status, _, err := s.send(ctx, http.MethodGet, "/v3/admin/core/state/liveness", nil)
	if err != nil {
		return nil, fmt.Errorf("the server in %s is unavailable: %w", login.ExternalEnv, err)
	}
	s.opts.isNacos2 = status == http.StatusNotFound
	return s, nil
}

// skipWithExternalServer skips a test that says nothing about the server that the user wants to check.
func skipWithExternalServer(t testing.TB) {
	t.Helper()
	if login.External != "" {
		t.Skipf("the test needs a Nacos of its own, and %s is set", login.ExternalEnv)
	}
}
