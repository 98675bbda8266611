package auth

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/security"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

// fakeLibrary has the token of nacos-sdk-go; "": its login has failed.
type fakeLibrary string

func (fakeLibrary) GetServerList() []constant.ServerConfig { return nil }

func (l fakeLibrary) InjectSecurityInfo(headers map[string]string, _ security.RequestResource) {
	if l != "" {
		headers[constant.KEY_ACCESS_TOKEN] = string(l)
	}
}

func TestRequestsWaitForOneLogin(t *testing.T) {
	const requests = 3
	for name, tt := range map[string]struct {
		library  fakeLibrary
		loginErr error
		accepted string // the token that the server accepts
		want     refusal.Cause
		logins   int
		sent     []string // the tokens that the server sees
	}{
		"the library has a token":   {library: "first", accepted: "first", sent: []string{"first"}},
		"its login was too slow":    {accepted: "own", logins: 1, sent: []string{"own"}},
		"its token has expired":     {library: "first", accepted: "own", logins: 1, sent: []string{"first", "own"}},
		"a new token is refused":    {library: "first", accepted: "none", want: refusal.Unauthenticated, logins: 1, sent: []string{"first", "own"}},
		"the login has no answer":   {loginErr: refusal.FromLogin(0, "timeout"), accepted: "own", want: refusal.LoginIncomplete, logins: 1, sent: []string{""}},
		"the password is wrong":     {loginErr: refusal.FromLogin(403, "no"), accepted: "own", want: refusal.LoginRejected, logins: 1, sent: []string{""}},
		"the server needs no login": {loginErr: refusal.FromLogin(403, "no"), logins: 1, sent: []string{""}},
	} {
		synctest.Test(t, func(t *testing.T) {
			var mu sync.Mutex
			var sent []string
			logins := 0
			s := NewSession(t.Context(), tt.library, constant.ClientConfig{Username: "ann"}, func() bool { return true })
			s.requestToken = func() (string, error) {
				logins++
				time.Sleep(4 * time.Second)
				if tt.loginErr != nil {
					return "", tt.loginErr
				}
				return "own", nil
			}
			var wg sync.WaitGroup
			for range requests {
				wg.Go(func() {
					err := s.Send(security.RequestResource{}, func(credentials map[string]string) error {
						mu.Lock()
						defer mu.Unlock()
						sent = append(sent, credentials[constant.KEY_ACCESS_TOKEN])
						if credentials[constant.KEY_ACCESS_TOKEN] != tt.accepted {
							return refusal.FromAnswer(403, "user not found!")
						}
						return nil
					})
					if refusal.CauseOf(err) != tt.want {
						t.Errorf("%s: got %v, want cause %d", name, err, tt.want)
					}
				})
			}
			wg.Wait()
			if sent = slices.Compact(sent); logins != tt.logins || !slices.Equal(sent, tt.sent) {
				t.Errorf("%s: got %d logins and the tokens %q, want %d and %q", name, logins, sent, tt.logins, tt.sent)
			}
		})
	}
}

func TestFailedLoginIsRepeatedLater(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := NewSession(t.Context(), fakeLibrary(""), constant.ClientConfig{Username: "ann"}, func() bool { return true })
		request := func(credentials map[string]string) error {
			if len(credentials) == 0 {
				return refusal.FromAnswer(403, "user not found!")
			}
			return nil
		}
		s.requestToken = func() (string, error) { return "", refusal.FromLogin(0, "timeout") }
		if err := s.Send(security.RequestResource{}, request); refusal.ClassOf(err) != refusal.Temporary {
			t.Errorf("got %v, want a temporary refusal", err)
		}
		s.requestToken = func() (string, error) { return "own", nil }
		time.Sleep(minLoginInterval)
		if err := s.Send(security.RequestResource{}, request); err != nil {
			t.Errorf("after the server has recovered: got %v, want no error", err)
		}
	})
}
