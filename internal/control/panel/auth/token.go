package auth

import (
	"bufio"
	"cmp"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"
)

// errInvalidToken is wrapped by the errors about invalid tokens.
var errInvalidToken = errors.New("want NAME ROLE sha256:HASH, with viewer, operator, admin or alerts as the role")

// Token admits a user. It keeps only a hash of the secret.
type Token struct {
	Name    string
	Role    Role  // in every channel
	limited Grant // the zero value for a plain role
	hash    [sha256.Size]byte
}

func newToken(name string, g Grant, hash [sha256.Size]byte) Token {
	t := Token{Name: name, Role: g.Role(), hash: hash}
	if !g.isPlainRole() {
		t.limited = g
	}
	return t
}

func (t Token) user() User {
	u := User{Name: t.Name, Role: t.Role}
	if !t.limited.isPlainRole() {
		u.Grants = []Grant{t.limited}
	}
	return u
}

const hashPrefix = "sha256:"

// NewToken returns a new token and its secret. The token keeps only a hash, so the secret cannot
// be read later.
func NewToken(name string, role Role) (t Token, secret string, err error) {
	return Grant{role: role}.NewToken(name)
}

// NewToken is like the function [NewToken], for a token with this grant.
func (g Grant) NewToken(name string) (t Token, secret string, err error) {
	hasRights := g.isAlertsOnly || g.role >= Viewer && g.role <= Admin
	if name == "" || strings.ContainsAny(name, " \t\r\n#") || !hasRights {
		return t, "", fmt.Errorf("token %q: %w", name, errInvalidToken)
	}
	secret = newSecret()
	return newToken(name, g, sha256.Sum256([]byte(secret))), secret, nil
}

func newSecret() string { return "bgp_" + rand.Text() }

// String returns the token as a line of a token file: name, role and hash.
func (t Token) String() string {
	return t.Name + " " + cmp.Or(t.limited, Grant{role: t.Role}).String() + " " + hashPrefix + hex.EncodeToString(t.hash[:])
}

// ParseTokens reads lines in the format of [Token.String]. It skips empty lines and lines that
// begin with #. Secrets are long and random, so a plain hash protects them.
func ParseTokens(text string) ([]Token, error) {
	var all []Token
	names := map[string]bool{}
	lines := bufio.NewScanner(strings.NewReader(text))
	for n := 1; lines.Scan(); n++ {
		line := strings.TrimSpace(lines.Text())
		if line == "" || strings.HasPrefix(line, "#") {
			continue
		}
		t, err := parseToken(line)
		if err == nil && names[t.Name] {
			err = fmt.Errorf("duplicate token name %q", t.Name)
		}
		if err != nil {
			return nil, fmt.Errorf("tokens: line %d: %w", n, err)
		}
		names[t.Name] = true
		all = append(all, t)
	}
	return all, lines.Err()
}

func parseToken(line string) (t Token, err error) {
	fields := strings.Fields(line)
	if len(fields) != 3 || !strings.HasPrefix(fields[2], hashPrefix) {
		return t, errInvalidToken
	}
	hash, err := hex.DecodeString(strings.TrimPrefix(fields[2], hashPrefix))
	if err != nil || len(hash) != sha256.Size {
		return t, errInvalidToken
	}
	g, err := ParseGrant(fields[1])
	return newToken(fields[0], g, [sha256.Size]byte(hash)), err
}
