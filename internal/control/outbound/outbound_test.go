package outbound

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestOnlyTheReceiversAnswerIsASuccess(t *testing.T) {
	const path = "/hook/SECRET-in-path"
	page := func(text string) http.Handler {
		return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, text) })
	}
	for name, tt := range map[string]struct {
		handler   http.Handler
		isSuccess bool
	}{
		"text":                  {page("ok"), true},
		"ordinary page":         {page(`<html><title>login-service is up</title><a href="/login">Sign in</a>`), true},
		"password field":        {page(`<html><input name=p type="password">`), false},
		"sign-in title":         {page(`<html><title>Sign in · Builds</title>`), false},
		"redirect to sign-in":   {http.RedirectHandler("/sso?next="+path, http.StatusTemporaryRedirect), false},
		"final slash":           {http.RedirectHandler(path+"/", http.StatusPermanentRedirect), true},
		"POST would become GET": {http.RedirectHandler(path+"/", http.StatusFound), false},
		"endless redirect":      {http.RedirectHandler(path, http.StatusTemporaryRedirect), false},
		"broken connection":     {http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(http.ErrAbortHandler) }), false},
		"echo": {http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_, password, _ := r.BasicAuth()
			http.Error(w, fmt.Sprintln(r.URL, r.FormValue("key"), password, r.Header.Get("X-Token")), http.StatusForbidden)
		}), false},
	} {
		t.Run(name, func(t *testing.T) {
			mux := http.NewServeMux()
			mux.Handle(path, tt.handler)
			mux.Handle("/", page("ok"))
			server := httptest.NewTestServer(t, mux)
			address := "http://ann:SECRET-password@example.com" + path + "?token=SECRET&key=SECRET%2Fkey"
			req, err := http.NewRequestWithContext(t.Context(), http.MethodPost, address, strings.NewReader("{}"))
			if err != nil {
				t.Fatal(err)
			}
			req.Header.Set("X-Token", "Bearer SECRET-header")
			resp, err := Client{HTTP: server.Client()}.Do(req)
			if got := err == nil && resp.IsSuccess(); got != tt.isSuccess {
				t.Errorf("got %q and %v, want success: %t", resp.Summary, err, tt.isSuccess)
			}
			if text := fmt.Sprint(Origin(req), resp.Summary, err); strings.Contains(text, "SECRET") {
				t.Errorf("got %q, want no secret", text)
			}
		})
	}
}
