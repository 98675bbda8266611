package nacos

import (
	"io"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// UserPassword is the password of the users that [Server.GrantRole] creates.
const UserPassword = "a pass&word"

// RolesCommand returns a call of the script of the manual with further variables. The test must be in a
// package directly below the module.
func (s *Server) RolesCommand(t testing.TB, kind, user string, env ...string) *exec.Cmd {
	cmd := exec.CommandContext(t.Context(), "sh", filepath.Join("..", "..", "deploy", "nacos", "roles.sh"), kind, user, UserPassword)
	cmd.Env = slices.Concat(os.Environ(), env, []string{"NACOS=http://" + s.Addr() + "/nacos", "NACOS_ADMIN=" + Admin, "NACOS_ADMIN_PASSWORD=" + AdminPassword})
	return cmd
}

// GrantRole runs [Server.RolesCommand], and returns its output.
func (s *Server) GrantRole(t testing.TB, kind, user string, env ...string) string {
	t.Helper()
	cmd := s.RolesCommand(t, kind, user, env...)
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", cmd.Args, err, out)
	}
	return string(out)
}

// Session sends requests to the HTTP port as one user.
type Session struct {
	t           testing.TB
	base, token string
}

// LogIn returns the session of a user.
func (s *Server) LogIn(t testing.TB, user, password string) Session {
	t.Helper()
	session := Session{t: t, base: "http://" + s.Addr() + "/nacos/v3/"}
	_, rest, _ := strings.Cut(session.Must(http.MethodPost, "auth/user/login", "username", user, "password", password), `"accessToken":"`)
	session.token, _, _ = strings.Cut(rest, `"`)
	return session
}

// Call sends a request to a path below /nacos/v3. The fields are pairs of name and value.
func (s Session) Call(method, path string, fields ...string) (status int, body string) {
	s.t.Helper()
	query := url.Values{"accessToken": {s.token}}
	for pair := range slices.Chunk(fields, 2) {
		query.Set(pair[0], pair[1])
	}
	req, err := http.NewRequestWithContext(s.t.Context(), method, s.base+path+"?"+query.Encode(), http.NoBody)
	if err != nil {
		s.t.Fatal(err)
	}
	req.Close = true
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		s.t.Fatal(err)
	}
	defer res.Body.Close()
	text, err := io.ReadAll(res.Body)
	if err != nil {
		s.t.Fatal(err)
	}
	return res.StatusCode, string(text)
}

// Must is like [Session.Call] for a request that must succeed.
func (s Session) Must(method, path string, fields ...string) string {
	s.t.Helper()
	status, body := s.Call(method, path, fields...)
	if status != http.StatusOK {
		s.t.Fatalf("%s %s: got status %d: %s", method, path, status, body)
	}
	return body
}
