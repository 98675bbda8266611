package auth

import (
	"strings"
	"testing"
)

func TestResponseMessage(t *testing.T) {
	for body, want := range map[string]string{
		`{"timestamp":"2026-11-21T16:07:16.008+00:00","status":500,"error":"Internal Server Error","path":"/x"}`: "Internal Server Error",
		`{"code":403,"message":"unknown user!"}`: "unknown user!",
		"plain\n text":                           "plain text",
		`[]`:                                     "[]",
		strings.Repeat("x", 500):                 strings.Repeat("x", maxQuotedBytes),
	} {
		if got := ResponseMessage([]byte(body)); got != want {
			t.Errorf("answer(%q) = %q, want %q", body, got, want)
		}
	}
}
