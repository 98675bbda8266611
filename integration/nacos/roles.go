package nacos

import (
	"cmp"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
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
	t      testing.TB
	server *Server
	token  string
}

// LogIn returns the session of a user.
func (s *Server) LogIn(t testing.TB, user, password string) Session {
	t.Helper()
	token, err := s.fetchToken(t.Context(), user, password)
	if err != nil {
		t.Fatal(err)
	}
	return Session{t: t, server: s, token: token}
}

// nacos2Names has the paths and the fields of Nacos 2 for those of Nacos 3.
var nacos2Names = map[string]string{
	"admin/cs/config": "cs/configs?show=all&", "admin/cs/config/export": "cs/configs?export=true&",
	"auth/user": "auth/users?", "auth/role": "auth/roles?", "auth/permission": "auth/permissions?",
	"namespaceId": "tenant", "groupName": "group",
}

// Call sends a request to a path below /nacos/v3, or to its counterpart in Nacos 2. The fields are pairs
// of name and value.
func (s Session) Call(method, path string, fields ...string) (status int, body string) {
	s.t.Helper()
	target := "/v3/" + path + "?"
	query := url.Values{"accessToken": {s.token}}
	if s.server.IsNacos2() {
		target = "/v1/" + nacos2Names[path]
	}
	for pair := range slices.Chunk(fields, 2) {
		name := pair[0]
		if s.server.IsNacos2() {
			name = cmp.Or(nacos2Names[name], name)
		}
		query.Set(name, pair[1])
	}
	req, err := s.server.newRequest(s.t.Context(), method, target+query.Encode(), nil)
	if err == nil {
		status, body, err = readResponse(http.DefaultClient.Do(req)) //nolint:bodyclose // readResponse closes it
	}
	if err != nil {
		s.t.Fatal(err)
	}
	return status, body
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
