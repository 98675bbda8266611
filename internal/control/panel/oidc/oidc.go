// Package oidc signs users in to the panel through an OpenID Connect provider. It
// uses the authorization code flow with PKCE.
//
// A claim determines the role of a user. By default, it is the user's groups: see [Config]. The
// package reads the provider's addresses and keys at the first sign-in, so the panel also starts
// while the provider is unavailable.
package oidc

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/subtle"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Config configures a [Provider].
type Config struct {
	Issuer       string // address of the provider
	ClientID     string
	ClientSecret string
	// URL is the address of the panel for browsers. The provider redirects them to
	// URL + /login/back.
	URL  string
	Name string // name of the provider on the sign-in button; default: the issuer's host
	// Claim is the claim that Roles refers to. Its value is a string or a list. The default is
	// groups.
	Claim string
	// Roles maps values of the claim to roles. If a user has several values, the highest role
	// applies.
	Roles map[string]auth.Role
	// Grants is like Roles, for roles that may be limited to channels. A user has the grants of all values, and
	// that of "*".
	Grants map[string]auth.Grant
	// Others is the role of users without a value in Roles. It is also the lowest role of all
	// other users.
	Others auth.Role
	Scopes []string     // in addition to openid, profile and email
	Client *http.Client // default: one with a timeout of 10 s
}

// errRefused is wrapped by the errors about sign-ins that the provider has not confirmed.
var errRefused = message.DeclareError("sign-in.refused.v2", "sign-in refused")

// Provider implements [login.Provider]. Create one with [New].
type Provider struct {
	cfg            Config
	discoveryCache atomic.Pointer[oidc.Provider] // nil until the provider responds once
}

// New returns a provider. It sends no request yet.
func New(cfg Config) (*Provider, error) {
	issuer, err := url.Parse(cfg.Issuer)
	back, backErr := url.Parse(cfg.URL)
	switch {
	case errors.Join(err, backErr) != nil:
		return nil, fmt.Errorf("oidc: %w", errors.Join(err, backErr))
	case issuer.Host == "" || back.Host == "":
		return nil, fmt.Errorf("oidc: issuer %q and panel %q must both be absolute URLs", cfg.Issuer, cfg.URL)
	case cfg.ClientID == "":
		return nil, errors.New("oidc: no client id")
	case len(cfg.Roles)+len(cfg.Grants) == 0 && cfg.Others == auth.NoRole:
		return nil, errors.New("oidc: no group has a role")
	}
	cfg.Name, cfg.Claim = cmp.Or(cfg.Name, issuer.Hostname()), cmp.Or(cfg.Claim, "groups")
	if cfg.Client == nil {
		cfg.Client = &http.Client{Timeout: 10 * time.Second}
		if shared, ok := http.DefaultTransport.(*http.Transport); ok {
			own := shared.Clone()
			own.DisableKeepAlives = true // HTTP/2 would keep using a connection that has died in silence
			cfg.Client.Transport = own
		}
	}
	return &Provider{cfg: cfg}, nil
}

// Name implements [login.Provider].
func (p *Provider) Name() string { return p.cfg.Name }

// discover returns the provider's addresses. It requests them until the provider responds once.
// While the provider is unavailable, each sign-in waits only for its own request.
func (p *Provider) discover(ctx context.Context) (*oidc.Provider, error) {
	if found := p.discoveryCache.Load(); found != nil {
		return found, nil
	}
	found, err := oidc.NewProvider(oidc.ClientContext(ctx, p.cfg.Client), p.cfg.Issuer)
	if err != nil {
		return nil, fmt.Errorf("oidc: %w", err)
	}
	p.discoveryCache.Store(found)
	return found, nil
}

func (p *Provider) oauthConfig(from *oidc.Provider) *oauth2.Config {
	return &oauth2.Config{
		ClientID: p.cfg.ClientID, ClientSecret: p.cfg.ClientSecret, Endpoint: from.Endpoint(),
		RedirectURL: strings.TrimSuffix(p.cfg.URL, "/") + "/login/back", Scopes: append([]string{oidc.ScopeOpenID, "profile", "email"}, p.cfg.Scopes...),
	}
}

// Begin implements [login.Provider]. The state contains three secrets. The redirect back to the panel
// must contain the first one, and the token the second one. The third one proves to the provider
// that the same browser began the sign-in.
func (p *Provider) Begin(ctx context.Context) (address, state string, err error) {
	from, err := p.discover(ctx)
	if err != nil {
		return "", "", err
	}
	request, nonce, verifier := rand.Text(), rand.Text(), oauth2.GenerateVerifier()
	address = p.oauthConfig(from).AuthCodeURL(request, oidc.Nonce(nonce), oauth2.S256ChallengeOption(verifier))
	return address, request + " " + nonce + " " + verifier, nil
}

// End implements [login.Provider].
func (p *Provider) End(ctx context.Context, query url.Values, state string) (name string, role auth.Role, err error) {
	secrets := strings.Fields(state)
	if len(secrets) != 3 || subtle.ConstantTimeCompare([]byte(secrets[0]), []byte(query.Get("state"))) != 1 {
		return "", auth.NoRole, textExpired.NewError(errRefused)
	}
	if said := query.Get("error"); said != "" {
		return "", auth.NoRole, textRefusedBy.NewError(errRefused, p.cfg.Name, strings.TrimSpace(said+" "+query.Get("error_description")))
	}
	from, err := p.discover(ctx)
	if err != nil {
		return "", auth.NoRole, err
	}
	ctx = oidc.ClientContext(ctx, p.cfg.Client)
	token, err := p.oauthConfig(from).Exchange(ctx, query.Get("code"), oauth2.VerifierOption(secrets[2]))
	if err != nil {
		return "", auth.NoRole, message.Because.NewError(errRefused, err)
	}
	text, _ := token.Extra("id_token").(string)
	proof, err := from.Verifier(&oidc.Config{ClientID: p.cfg.ClientID}).Verify(ctx, text)
	if err != nil {
		return "", auth.NoRole, message.Because.NewError(errRefused, err)
	}
	if subtle.ConstantTimeCompare([]byte(proof.Nonce), []byte(secrets[1])) != 1 {
		return "", auth.NoRole, textOtherToken.NewError(errRefused)
	}
	var claims map[string]any
	if err := proof.Claims(&claims); err != nil {
		return "", auth.NoRole, message.Because.NewError(errRefused, err)
	}
	if verifiedEmail(claims) == "" || claims[p.cfg.Claim] == nil {
		more, err := fetchUserInfo(ctx, from, token, proof.Subject)
		if role, _ := p.rightsFromClaims(claims); err != nil && role == auth.NoRole {
			return "", auth.NoRole, textNoClaims.NewError(errRefused, p.cfg.Name, err)
		}
		maps.Copy(more, claims) // the token is signed, so it wins
		claims = more
	}
	role, grants := p.rightsFromClaims(claims)
	auth.GiveGrants(ctx, grants)
	return userName(proof.Subject, claims), role, nil
}

// fetchUserInfo returns the claims from the provider's UserInfo endpoint. Some providers keep the token
// small and return groups and e-mail addresses only there. The result is never nil. It is empty if
// the provider has no such endpoint.
func fetchUserInfo(ctx context.Context, from *oidc.Provider, token *oauth2.Token, subject string) (map[string]any, error) {
	claims := map[string]any{}
	if from.UserInfoEndpoint() == "" {
		return claims, nil
	}
	info, err := from.UserInfo(ctx, oauth2.StaticTokenSource(token))
	if err != nil {
		return claims, err
	}
	if info.Subject != subject {
		return claims, textOtherUser.NewError()
	}
	if err := info.Claims(&claims); err != nil {
		return map[string]any{}, err
	}
	return claims, nil
}

// userName returns the name of the user in the panel: the e-mail address if the provider has
// verified it, otherwise the subject. Users cannot choose their subject.
func userName(subject string, claims map[string]any) string {
	return cmp.Or(verifiedEmail(claims), subject)
}

// verifiedEmail returns the e-mail address that the provider has verified, or "". Some providers
// send email_verified as a string.
func verifiedEmail(claims map[string]any) string {
	if verified := claims["email_verified"]; verified != true && verified != "true" {
		return ""
	}
	email, _ := claims["email"].(string)
	return email
}

func (p *Provider) rightsFromClaims(claims map[string]any) (role auth.Role, grants []auth.Grant) {
	role = p.cfg.Others
	addGrantOf := func(name string) {
		if g, ok := p.cfg.Grants[name]; ok {
			role, grants = max(role, g.Role()), append(grants, g)
		}
	}
	addGrantOf("*")
	values, isList := claims[p.cfg.Claim].([]any)
	if !isList {
		values = []any{claims[p.cfg.Claim]}
	}
	for _, v := range values {
		if name, ok := v.(string); ok {
			role = max(role, p.cfg.Roles[name])
			addGrantOf(name)
		}
	}
	return role, grants
}
