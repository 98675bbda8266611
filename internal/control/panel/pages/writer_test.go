package pages

import "testing"

func TestRedirectsStayOnThePanel(t *testing.T) {
	for back, want := range map[string]string{
		"/channels/a?b=c": "/channels/a?b=c", "": "/", "//evil.example": "/", "https://evil.example/": "/", `/\evil.example`: "/", "javascript:alert(1)": "/", "/%2f/evil.example": "/%2f/evil.example",
	} {
		if got := SafeRedirectPath(back); got != want {
			t.Errorf("SafeRedirect(%q) = %q, want %q", back, got, want)
		}
	}
}
