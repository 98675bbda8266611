// Package login holds the Nacos credentials of tests. With BLUEGREEN_NACOS_LOGIN=1, every real
// Nacos of a test requires a login, and every client logs in as its administrator. With
// [ExternalEnv], the tests use a running server and its credentials.
package login

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"sync"
)

// The administrator of a test server that requires a login.
const (
	Admin         = "nacos"
	AdminPassword = "admin-password"
)

// Path is the path of the login below /nacos, in Nacos 2 and 3.
const Path = "/v1/auth/users/login"

// ExternalEnv names a running Nacos as [USER:PASSWORD@]HOST:PORT.
const ExternalEnv = "BLUEGREEN_NACOS"

var address, user, password = parseSettings(os.Getenv(ExternalEnv), os.Getenv("BLUEGREEN_NACOS_LOGIN") == "1")

// External is the address in [ExternalEnv], or empty.
var External = address

// The credentials for clients. They are empty if no login is required.
var (
	User     = user
	Password = password
)

// IsRequired is true if all servers require a login.
var IsRequired = User != ""

func parseSettings(external string, isLoginRequired bool) (address, user, password string) {
	if credentials, host, ok := strings.CutLast(external, "@"); ok {
		user, password, _ = strings.Cut(credentials, ":")
		return host, user, password
	}
	if isLoginRequired {
		return external, Admin, AdminPassword
	}
	return external, "", ""
}

// Environ returns the environment of this process, with the credentials for a child process.
func Environ() []string {
	return append(os.Environ(), "BLUE_GREEN_NACOS_USERNAME="+User, "BLUE_GREEN_NACOS_PASSWORD="+Password)
}

// tokens contains the access token for each server address. A token is valid for hours.
var tokens sync.Map

// Do sends a request to the HTTP API of Nacos, with an access token if a login is required.
func Do(client *http.Client, req *http.Request) (*http.Response, error) {
	if !IsRequired {
		return client.Do(req)
	}
	token, err := Token(req.Context(), req.URL.Host)
	if err != nil {
		return nil, err
	}
	req.Header.Set("Authorization", "Bearer "+token)
	return client.Do(req)
}

// Token returns an access token of the server at address, or "" if no login is required.
func Token(ctx context.Context, address string) (string, error) {
	stored, _ := tokens.Load(address)
	if token, ok := stored.(string); ok || !IsRequired {
		return token, nil
	}
	token, err := fetchToken(ctx, address)
	if err != nil {
		return "", fmt.Errorf("login at %s: %w", address, err)
	}
	tokens.Store(address, token)
	return token, nil
}

// Forget deletes the token of a stopped server, because the next server may get the same address.
func Forget(address string) { tokens.Delete(address) }

func fetchToken(ctx context.Context, address string) (string, error) {
	form := url.Values{"username": {User}, "password": {Password}}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://"+address+"/nacos"+Path, strings.NewReader(form.Encode()))
	if err != nil {
		return "", err
	}
	req.Close = true
	req.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return "", err
	}
	defer func() { _ = res.Body.Close() }()
	var answer struct{ AccessToken string }
	if err := json.NewDecoder(res.Body).Decode(&answer); err != nil || answer.AccessToken == "" {
		return "", fmt.Errorf("the answer has status %s and no token", res.Status)
	}
	return answer.AccessToken, nil
}
