package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/cookiejar"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
)

// runWithMemoryBackend runs a command with a backend in memory.
func runWithMemoryBackend(ctx context.Context, out, diag io.Writer, line ...string) int {
	memory := store.NewMemory()
	return cli.Run(ctx, cli.Environment{Out: out, Err: diag, Connect: func(context.Context, connect.Target) (*connect.Connection, error) {
		return &connect.Connection{Backend: memory}, nil
	}}, line)
}

// A panel that other machines can reach requires authentication.
func TestPanelRejectsUnsafeFlags(t *testing.T) {
	empty := filepath.Join(t.TempDir(), "tokens")
	if err := os.WriteFile(empty, []byte("# nobody yet\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	for line, want := range map[string]string{
		"panel --listen 0.0.0.0:0":                                       "needs its own tokens",
		"panel --listen :0":                                              "needs its own tokens",
		"panel --listen 8850":                                            "missing port",
		"panel --tokens " + empty:                                        "the file contains no token",
		"panel --tokens " + empty + "x":                                  "no such file",
		"panel --oidc-issuer https://id.example":                         "needs --url",
		"panel --oidc-issuer https://id.example --url https://r.example": "no group has a role",
		"panel --oidc-issuer https://id.example --url https://r.example --oidc-roles a=b": `unknown role "b"`,
		"token ann --role operator:a,b": `"a,b" is not a channel name`,
		"token ann --role root":         `unknown role "root"`,
		"token":                         "NAME is missing",
	} {
		var diag bytes.Buffer
		if code := runWithMemoryBackend(t.Context(), io.Discard, &diag, strings.Fields(line)...); code != exit.Usage || !strings.Contains(diag.String(), want) {
			t.Errorf("%s: exit %d, want %q in %s", line, code, want, diag.String())
		}
	}
}

// The line that the command token prints gives access only with its secret.
func TestPanelWithTokens(t *testing.T) {
	var line, diag bytes.Buffer
	if code := runWithMemoryBackend(t.Context(), &line, &diag, "token", "ann", "--role", "operator"); code != exit.OK {
		t.Fatalf("token: exit %d: %s", code, diag.String())
	}
	secret := strings.TrimSpace(diag.String()[strings.LastIndex(diag.String(), " "):])
	if strings.Contains(line.String(), secret) {
		t.Errorf("the secret is in the file's line: %s", line.String())
	}
	if _, err := auth.ParseTokens(line.String()); err != nil {
		t.Error(err)
	}
	t.Setenv("BLUE_GREEN_PANEL_TOKENS", line.String())
	ctx, cancel := context.WithCancel(t.Context())
	r, w := io.Pipe()
	code := make(chan int, 1)
	go func() {
		code <- runWithMemoryBackend(ctx, w, io.Discard, "panel", "--listen", "127.0.0.1:0", "-o", "json")
	}()
	var reported map[string]string
	if err := json.NewDecoder(r).Decode(&reported); err != nil {
		t.Fatal(err)
	}
	transport := &http.Transport{}
	for token, want := range map[string]int{secret: http.StatusOK, secret + "x": http.StatusUnauthorized} {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, reported["panel"], nil)
		if err != nil {
			t.Fatal(err)
		}
		req.Header.Set("Authorization", "Bearer "+token)
		res, err := transport.RoundTrip(req)
		if err != nil {
			t.Fatal(err)
		}
		if _ = res.Body.Close(); res.StatusCode != want {
			t.Errorf("got %s, want %d", res.Status, want)
		}
	}
	transport.CloseIdleConnections()
	cancel()
	if got := <-code; got != exit.OK {
		t.Errorf("exit %d", got)
	}
}

func TestPanelWithoutTokensPrintsALinkThatSignsIn(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	r, w := io.Pipe()
	code := make(chan int, 1)
	go func() { code <- runWithMemoryBackend(ctx, w, io.Discard, "panel", "--listen", "127.0.0.1:0") }()
	var word, link string
	if _, err := fmt.Fscanln(r, &word, &link); err != nil {
		t.Fatal(err)
	}
	address, _, _ := strings.Cut(link, "/login")
	jar, _ := cookiejar.New(nil)
	browser := &http.Client{Jar: jar, Transport: &http.Transport{}}
	for _, visit := range []struct{ url, wantPage string }{{address, "/login"}, {link, "/"}} {
		req, err := http.NewRequestWithContext(ctx, http.MethodGet, visit.url, nil)
		if err != nil {
			t.Fatal(err)
		}
		res, err := browser.Do(req)
		if err != nil {
			t.Fatal(err)
		}
		if _ = res.Body.Close(); res.StatusCode != http.StatusOK || res.Request.URL.Path != visit.wantPage {
			t.Errorf("%s: got %s at %s, want the page %s", visit.url, res.Status, res.Request.URL, visit.wantPage)
		}
	}
	browser.CloseIdleConnections()
	cancel()
	if got := <-code; got != exit.OK {
		t.Errorf("exit %d", got)
	}
}
