package nacos

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"

	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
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
			err := s.callUserAPI(ctx, http.MethodPost, "/v3/auth/user/admin", url.Values{"password": {AdminPassword}})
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

// callUserAPI calls the user API. It accepts status 409, which means that the user already exists.
func (s *Server) callUserAPI(ctx context.Context, method, path string, form url.Values) error {
	req, err := http.NewRequestWithContext(ctx, method, "http://"+s.Addr()+"/nacos"+path, strings.NewReader(form.Encode()))
	if err != nil {
		return err
	}
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()
	body, err := io.ReadAll(res.Body)
	if err != nil {
		return err
	}
	if res.StatusCode != http.StatusOK && res.StatusCode != http.StatusConflict {
		return fmt.Errorf("user API request %s %s returned status %s: %s", method, path, res.Status, body)
	}
	return nil
}
