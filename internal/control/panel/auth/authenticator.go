package auth

import (
	"crypto/sha256"
	"crypto/subtle"
	"net/http"
	"strings"
	"time"
)

// Config says how users identify themselves.
type Config struct {
	Tokens              []Token
	HasIdentityProvider bool   // users may sign in through an identity provider
	LocalUser           string // the name of the user if there are neither tokens nor a provider
	IsOpen              bool   // without tokens and a provider, that user needs no login
	Cookies             Cookies
}

// Authenticator finds the user of a request by its token or its session. It is safe for concurrent
// use.
type Authenticator struct {
	Config

	sessions    *sessions
	startSecret string
}

// NewAuthenticator returns an authenticator without sessions. Without tokens and a provider, it creates a token of an
// admin, unless the panel is open.
func NewAuthenticator(c Config) *Authenticator {
	a := &Authenticator{Config: c, sessions: newSessions()}
	if a.IsLoginDisabled() && !c.IsOpen {
		a.startSecret = newSecret()
		a.Tokens = []Token{newToken(c.LocalUser, Grant{role: Admin}, sha256.Sum256([]byte(a.startSecret)))}
	}
	return a
}

// StartSecret returns the secret of the token that [NewAuthenticator] has created, or "".
func (a *Authenticator) StartSecret() string { return a.startSecret }

// IsLoginDisabled reports whether the panel is open, and has neither tokens nor a provider. It then serves every
// user of this machine.
func (a *Authenticator) IsLoginDisabled() bool { return len(a.Tokens) == 0 && !a.HasIdentityProvider }

// Authenticate returns the user of a request. An unknown user has the role [NoRole].
func (a *Authenticator) Authenticate(r *http.Request) User {
	if a.IsLoginDisabled() {
		return User{Name: a.LocalUser, Role: Admin}
	}
	if secret, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok {
		return a.FindUserByToken(secret)
	}
	cookie, err := r.Cookie(sessionCookie)
	if err != nil {
		return User{}
	}
	return a.sessions.findUser(cookie.Value, time.Now())
}

// FindUserByToken returns the user with the secret. It ignores spaces around the secret, and compares in
// constant time.
func (a *Authenticator) FindUserByToken(secret string) (found User) {
	hash := sha256.Sum256([]byte(strings.TrimSpace(secret)))
	for _, t := range a.Tokens {
		if subtle.ConstantTimeCompare(hash[:], t.hash[:]) == 1 {
			found = t.user()
		}
	}
	return found
}

// SignIn starts a session and sets its cookie. It returns false if there are too many sessions.
func (a *Authenticator) SignIn(w http.ResponseWriter, r *http.Request, u User) bool {
	id := a.sessions.add(u, time.Now())
	if id == "" {
		return false
	}
	a.Cookies.Set(w, r, sessionCookie, id, sessionLifetime, http.SameSiteStrictMode)
	return true
}

// SignOut ends the session of a request and deletes its cookie.
func (a *Authenticator) SignOut(w http.ResponseWriter, r *http.Request) {
	if cookie, err := r.Cookie(sessionCookie); err == nil {
		a.sessions.remove(cookie.Value)
	}
	a.Cookies.Set(w, r, sessionCookie, "", -time.Second, http.SameSiteStrictMode)
}

// RemoveExpiredSessions frees the memory of the sessions that have expired.
func (a *Authenticator) RemoveExpiredSessions() { a.sessions.removeExpired(time.Now()) }

// Cookies sets the cookies of the panel.
type Cookies struct {
	// IsBehindTLSProxy marks cookies as secure although the panel itself does not use TLS.
	IsBehindTLSProxy bool
}

// Set sets a cookie. A negative lifetime deletes it.
func (c Cookies) Set(w http.ResponseWriter, r *http.Request, name, value string, lifetime time.Duration, site http.SameSite) {
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // Secure wherever the browser speaks TLS
		Name: name, Value: value, Path: "/", MaxAge: int(lifetime.Seconds()),
		HttpOnly: true, SameSite: site, Secure: c.IsBehindTLSProxy || r.TLS != nil,
	})
}
