package nacos

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/test/login"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// Admin is the user that WithLogin creates.
const (
	Admin         = login.Admin
	AdminPassword = login.AdminPassword
)

// WithLogin returns the options of a server that requires a login. Its tokens expire after
// tokenTTL, in whole seconds.
func (o Options) WithLogin(tokenTTL time.Duration) Options {
	p := map[string]string{
		"nacos.core.auth.enabled":                           "true",
		"nacos.core.auth.admin.enabled":                     "true",
		"nacos.core.auth.plugin.nacos.token.expire.seconds": strconv.Itoa(int(tokenTTL.Seconds())),
	}
	maps.Copy(p, o.Properties)
	o.Properties = p
	o.Launched = func(ctx context.Context, s *Server) error {
		for { // a cluster first elects a leader, and servers cache users and roles for 15 s
			err := s.setAdminPassword(ctx)
			if err == nil && login.IsRequired {
				_, err = s.AdminList(ctx, probeGroup, probeName)
			}
			if err == nil || !pause.For(ctx, probeInterval) {
				return err
			}
		}
	}
	client := o.Client
	o.Client = func(c *constant.ClientConfig) {
		if client != nil {
			client(c)
		}
		c.Username, c.Password = Admin, AdminPassword
	}
	return o
}

func (s *Server) setAdminPassword(ctx context.Context) error {
	if s.IsNacos2() {
		return s.setNacos2AdminPassword(ctx)
	}
	_, err := s.callUserAPI(ctx, http.MethodPost, "/v3/auth/user/admin", url.Values{"password": {AdminPassword}})
	return err
}

// fetchToken logs in.
func (s *Server) fetchToken(ctx context.Context, user, password string) (string, error) {
	body, err := s.callUserAPI(ctx, http.MethodPost, login.Path, url.Values{"username": {user}, "password": {password}})
	if err != nil {
		return "", err
	}
	var answer struct{ AccessToken string }
	err = json.Unmarshal([]byte(body), &answer)
	return answer.AccessToken, err
}

// callUserAPI calls the user API. It accepts status 409, which means that the user already exists.
func (s *Server) callUserAPI(ctx context.Context, method, path string, form url.Values) (body string, err error) {
	req, err := s.newRequest(ctx, method, path, form)
	if err != nil {
		return "", err
	}
	status, body, err := readResponse(http.DefaultClient.Do(req)) //nolint:bodyclose // readResponse closes it
	if err == nil && status != http.StatusOK && status != http.StatusConflict {
		return "", fmt.Errorf("user API request %s %s returned status %d: %s", method, req.URL.Path, status, body)
	}
	return body, err
}
