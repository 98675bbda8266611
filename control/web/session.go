package web

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"net/http"
	"strings"
	"sync"
	"time"
)

// user is the sender of a request.
type user struct {
	name string
	role Role
}

type userKey struct{}

func userOf(r *http.Request) user {
	u, _ := r.Context().Value(userKey{}).(user)
	return u
}

func withUser(r *http.Request, u user) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), userKey{}, u))
}

const (
	sessionCookie = "bluegreen_session"
	sessionLife   = 12 * time.Hour
	maxSessions   = 10000
)

// sessions contains the signed-in users by the hash of their cookie. It is kept only in memory, so
// users sign in again after a restart of the panel.
type sessions struct {
	mu  sync.Mutex
	all map[[sha256.Size]byte]session
}

type session struct {
	user  user
	until time.Time
}

func newSessions() *sessions { return &sessions{all: map[[sha256.Size]byte]session{}} }

// begin starts a session and returns the value of its cookie. It returns "" if there are too many
// sessions.
func (s *sessions) begin(u user, now time.Time) string {
	id := rand.Text()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.all) >= maxSessions {
		return ""
	}
	s.all[sha256.Sum256([]byte(id))] = session{u, now.Add(sessionLife)}
	return id
}

func (s *sessions) user(id string, now time.Time) user {
	s.mu.Lock()
	defer s.mu.Unlock()
	if found := s.all[sha256.Sum256([]byte(id))]; now.Before(found.until) {
		return found.user
	}
	return user{}
}

func (s *sessions) end(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.all, sha256.Sum256([]byte(id)))
}

func (s *sessions) expire(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.all, func(_ [sha256.Size]byte, one session) bool { return !now.Before(one.until) })
}

// open reports whether the panel has neither tokens nor a login. It then serves every user of this
// machine.
func (p *Panel) open() bool { return len(p.cfg.tokens) == 0 && p.cfg.login == nil }

// userOf returns the user of a request.
func (p *Panel) userOf(r *http.Request) user {
	if p.open() {
		return user{p.cfg.local, Admin}
	}
	if secret, ok := strings.CutPrefix(r.Header.Get("Authorization"), "Bearer "); ok {
		return holder(p.cfg.tokens, secret)
	}
	cookie, err := r.Cookie(sessionCookie)
	if err != nil {
		return user{}
	}
	return p.sessions.user(cookie.Value, time.Now())
}

// signIn starts a session and sets its cookie. It returns false if there are too many sessions.
func (p *Panel) signIn(w http.ResponseWriter, r *http.Request, u user) bool {
	id := p.sessions.begin(u, time.Now())
	if id == "" {
		return false
	}
	p.setCookie(w, r, sessionCookie, id, sessionLife, http.SameSiteStrictMode)
	return true
}

// setCookie sets a cookie. A negative life deletes it.
func (p *Panel) setCookie(w http.ResponseWriter, r *http.Request, name, value string, life time.Duration, site http.SameSite) {
	http.SetCookie(w, &http.Cookie{ //nolint:gosec // Secure wherever the browser speaks TLS
		Name: name, Value: value, Path: "/", MaxAge: int(life.Seconds()),
		HttpOnly: true, SameSite: site, Secure: p.cfg.secure || r.TLS != nil,
	})
}
