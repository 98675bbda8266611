package pages

import (
	"net/http"
	"net/url"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/control/panel/i18n"
)

const themeCookie = "bluegreen_theme"

func requestTheme(r *http.Request) string {
	if c, err := r.Cookie(themeCookie); err == nil && (c.Value == "light" || c.Value == "dark") {
		return c.Value
	}
	return ""
}

const preferenceLifetime = 365 * 24 * time.Hour

// SavePreferences returns the handler that stores the language and the theme in cookies.
func SavePreferences(cookies auth.Cookies) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		for name, cookie := range map[string]string{"lang": i18n.LanguageCookie, "theme": themeCookie} {
			if value := r.FormValue(name); value != "" && len(value) < 16 {
				cookies.Set(w, r, cookie, url.QueryEscape(value), preferenceLifetime, http.SameSiteLaxMode)
			}
		}
		http.Redirect(w, r, SafeRedirectPath(r.FormValue("back")), http.StatusSeeOther) //nolint:gosec // SafeRedirectPath returns a path of the panel
	}
}
