package auth

import (
	"cmp"
	"context"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/security"
	"github.com/nacos-group/nacos-sdk-go/v2/common/tls"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/wait/iolock"
)

const (
	// loginTimeouts is the time for a login, as a multiple of the timeout of a request. Nacos hashes each
	// password, so logins are the first requests to become slow when many processes start.
	loginTimeouts = 3
	// minLoginInterval is the time for which the result of a login also counts for later requests.
	minLoginInterval = time.Second
)

// Library is the part of nacos-sdk-go that has the addresses and its own credentials.
type Library interface {
	GetServerList() []constant.ServerConfig
	InjectSecurityInfo(headers map[string]string, resource security.RequestResource)
}

// Session provides the credentials for the requests of one connection. It uses those of nacos-sdk-go, and
// logs in only if they are missing or refused. Its methods may be called concurrently.
type Session struct {
	library      Library
	hasUser      bool
	usesRAM      bool
	isConnected  func() bool
	requestToken func() (string, error)

	loginLock iolock.Lock
	lastLogin atomic.Pointer[loginResult]
}

type loginResult struct {
	token   string
	err     error
	endedAt time.Time
}

// NewSession returns the session of a connection. Its logins end with ctx.
func NewSession(ctx context.Context, library Library, cfg constant.ClientConfig, isConnected func() bool) *Session {
	return &Session{
		library: library, hasUser: cfg.Username != "", usesRAM: cfg.RamConfig != nil, isConnected: isConnected,
		requestToken: func() (string, error) { return loginAtAnyServer(ctx, library.GetServerList(), cfg) },
	}
}

// ErrNoServers means that nacos-sdk-go has no address. Only an address server can leave its list empty.
var ErrNoServers = message.DeclareError("nacos.no-servers.v2", "the address server lists no Nacos server; check BLUE_GREEN_NACOS_ENDPOINT, or set BLUE_GREEN_NACOS_ADDR instead")

var errNoRAMCredentials = &refusal.Error{Cause: refusal.LoginIncomplete, Text: textNoRAMCredentials.New()}

// Send calls request with the headers that authenticate it, after the login has ended. It does so after a
// failed login too, because a server without access control accepts the request.
//
// If the server refuses the credentials, Send logs in again and repeats the request once. If that login
// fails, Send returns its error, which tells a wrong password from a slow server.
func (s *Session) Send(resource security.RequestResource, request func(credentials map[string]string) error) error {
	credentials := map[string]string{}
	s.library.InjectSecurityInfo(credentials, resource)
	login := s.lastLogin.Load()
	if s.hasUser && credentials[constant.KEY_ACCESS_TOKEN] == "" && s.isConnected() {
		login = s.awaitLogin(nil)
	}
	if login != nil && login.token != "" {
		credentials[constant.KEY_ACCESS_TOKEN] = login.token
	}
	err := request(credentials)
	switch {
	case refusal.CauseOf(err) != refusal.Unauthenticated:
		return err
	case s.usesRAM && len(credentials) == 0:
		return errNoRAMCredentials
	case !s.hasUser:
		return err
	}
	login = s.awaitLogin(login)
	if refusal.ClassOf(login.err) == refusal.Final {
		return textLoginRefused.NewError(login.err, err) // Nacos 3 gives its reason only in the refusal of the request
	}
	if login.err != nil {
		return login.err
	}
	credentials[constant.KEY_ACCESS_TOKEN] = login.token
	return request(credentials)
}

// awaitLogin waits for a login in progress and returns the last result. It logs in first if there is no
// result, or if the last one is the refused one.
func (s *Session) awaitLogin(refused *loginResult) *loginResult {
	s.loginLock.Lock()
	defer s.loginLock.Unlock()
	if last := s.lastLogin.Load(); last != nil && (last != refused || time.Since(last.endedAt) < minLoginInterval) {
		return last
	}
	token, err := s.requestToken()
	result := &loginResult{token: token, err: err, endedAt: time.Now()}
	s.lastLogin.Store(result)
	return result
}

// loginAtAnyServer returns the first token. Without one, it prefers the error of a server that has rejected the login.
func loginAtAnyServer(ctx context.Context, servers []constant.ServerConfig, cfg constant.ClientConfig) (string, error) {
	client := &http.Client{Timeout: loginTimeouts * time.Duration(cfg.TimeoutMs) * time.Millisecond}
	if cfg.TLSCfg.Enable {
		config, err := tls.NewTLS(cfg.TLSCfg)
		if err != nil {
			return "", err
		}
		client.Transport = &http.Transport{TLSClientConfig: config}
	}
	var rejected error
	last := ErrNoServers
	for _, server := range servers {
		token, err := Login(ctx, client, server, cfg.Username, cfg.Password)
		if err == nil {
			return token, nil
		}
		last = err
		if refusal.ClassOf(err) == refusal.Final {
			rejected = err
		}
	}
	return "", cmp.Or(rejected, last)
}
