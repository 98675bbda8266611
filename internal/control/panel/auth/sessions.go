package auth

import (
	"crypto/rand"
	"crypto/sha256"
	"maps"
	"sync"
	"time"
)

const (
	sessionCookie   = "bluegreen_session"
	sessionLifetime = 12 * time.Hour
	maxSessions     = 10000
)

// sessions contains the signed-in users by the hash of their cookie. It is kept only in memory, so
// users sign in again after a restart of the panel.
type sessions struct {
	mu           sync.Mutex
	byCookieHash map[[sha256.Size]byte]session
}

type session struct {
	user    User
	expires time.Time
}

func newSessions() *sessions { return &sessions{byCookieHash: map[[sha256.Size]byte]session{}} }

// add starts a session and returns the value of its cookie. It returns "" if there are too many
// sessions.
func (s *sessions) add(u User, now time.Time) string {
	id := rand.Text()
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.byCookieHash) >= maxSessions {
		return ""
	}
	s.byCookieHash[sha256.Sum256([]byte(id))] = session{u, now.Add(sessionLifetime)}
	return id
}

func (s *sessions) findUser(id string, now time.Time) User {
	s.mu.Lock()
	defer s.mu.Unlock()
	if found := s.byCookieHash[sha256.Sum256([]byte(id))]; now.Before(found.expires) {
		return found.user
	}
	return User{}
}

func (s *sessions) remove(id string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.byCookieHash, sha256.Sum256([]byte(id)))
}

func (s *sessions) removeExpired(now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	maps.DeleteFunc(s.byCookieHash, func(_ [sha256.Size]byte, one session) bool { return !now.Before(one.expires) })
}
