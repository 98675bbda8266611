package nacoswire

import (
	"cmp"
	"crypto/rand"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc/rpc_response"
)

const codeOverThreshold = 503

// Login is the request type under which [Server.Stall] delays logins.
const Login = "Login"

// userNotFound is the message of Nacos for a request without a valid token.
const userNotFound = "User not found! Please check user exist or password is right!"

// admission decides whether the server handles a request: it checks the token, and then the rate.
type admission struct {
	mu       sync.Mutex
	username string // "": no login is required
	password string
	token    string
	limits   map[string]int // requests per second, by type; "": of each other type
	second   int64          // Unix time of the counts
	counts   map[string]int
}

// RequireLogin makes the server refuse gRPC requests without a token of this user. It revokes earlier tokens.
func (s *Server) RequireLogin(username, password string) {
	a := &s.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	a.username = username
	a.password = password
	a.token = rand.Text()
}

// Throttle limits the requests of a type in each second. A negative number removes the limit.
func (s *Server) Throttle(typ string, perSecond int) {
	a := &s.admission
	a.mu.Lock()
	defer a.mu.Unlock()
	if perSecond < 0 {
		delete(a.limits, typ)
		return
	}
	if a.limits == nil {
		a.limits = map[string]int{}
	}
	a.limits[typ] = perSecond
}

// check returns the refusal of a request, or nil. The requests that maintain a connection always pass.
func (a *admission) check(typ, token string, now time.Time) *rpc_response.Response {
	if typ == typeServerCheck || typ == typeHealthCheck {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.username != "" && token != a.token {
		return failureHeader(codeForbidden, "Code: 401, Message: "+userNotFound+".")
	}
	limit, isLimited := a.limits[typ]
	if !isLimited {
		limit, isLimited = a.limits[""]
	}
	if !isLimited {
		return nil
	}
	if a.second != now.Unix() {
		a.second = now.Unix()
		a.counts = map[string]int{}
	}
	if a.counts[typ] >= limit {
		return failureHeader(codeOverThreshold, "Tps Flow restricted:tps over limit :"+strconv.Itoa(limit))
	}
	a.counts[typ]++
	return nil
}

// tokenFor returns the token for a login. Without a required login, it accepts each user.
func (a *admission) tokenFor(username, password string) (token string, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	return cmp.Or(a.token, Version), a.username == "" || username == a.username && password == a.password
}

func (s *Server) httpLogin(w http.ResponseWriter, r *http.Request) {
	username := r.FormValue("username")
	token, ok := s.admission.tokenFor(username, r.FormValue("password"))
	if s.faults.delayResponse(r.Context(), s.ctx, Login) != nil {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	if !ok {
		s.writeStatus(w, r, http.StatusInternalServerError) // as Nacos 3 does
		return
	}
	writeJSON(w, http.StatusOK, map[string]any{"accessToken": token, "tokenTtl": 18_000, "globalAdmin": true, "username": username})
}
