package remoting

import (
	"crypto/hmac"
	"crypto/sha1" //nolint:gosec // brokers compare HMAC-SHA1
	"encoding/base64"
	"maps"
	"slices"
	"sync/atomic"
)

// Credentials identify an account on a broker with access control.
type Credentials struct {
	AccessKey, SecretKey string
	SecurityToken        string // for temporary accounts
}

// Signer signs requests. [Credentials] and *[Account] implement it.
type Signer interface{ sign(*Command) }

// Account contains credentials that can be replaced while clients use them. The zero value has none.
// Its methods may be called concurrently.
type Account struct{ current atomic.Pointer[Credentials] }

// Set replaces the credentials for all later requests.
func (a *Account) Set(c Credentials) { a.current.Store(&c) }

// Get returns the current credentials.
func (a *Account) Get() Credentials {
	if c := a.current.Load(); c != nil {
		return *c
	}
	return Credentials{}
}

func (a *Account) sign(c *Command) { a.Get().sign(c) }

// Header fields of a signed request.
const (
	fieldAccessKey     = "AccessKey"
	fieldSecurityToken = "SecurityToken"
	fieldSignature     = "Signature"
)

// sign adds the account and the signature to a request. The signature covers the values of all
// fields, sorted by name, and the body.
func (k Credentials) sign(c *Command) {
	if k.AccessKey == "" {
		return
	}
	delete(c.Fields, fieldSignature)
	c.Fields[fieldAccessKey] = k.AccessKey
	if k.SecurityToken != "" {
		c.Fields[fieldSecurityToken] = k.SecurityToken
	}
	mac := hmac.New(sha1.New, []byte(k.SecretKey))
	for _, name := range slices.Sorted(maps.Keys(c.Fields)) {
		mac.Write([]byte(c.Fields[name]))
	}
	mac.Write(c.Body)
	c.Fields[fieldSignature] = base64.StdEncoding.EncodeToString(mac.Sum(nil))
}
