// Package hop passes an HTTP request to another process of the same service. Each process has a random
// secret, which its peers read in the registry. A peer signs each hop with it, so a client from outside
// cannot imitate one.
package hop

import (
	"context"
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"maps"
	"net/http"
	"strings"
)

// header has the signed envelope in a request. In a response, it marks the refusal of a hop.
const header = "Bluegreen-Hop"

// EntrySection is the name of the section of a report that has an [Entry].
const EntrySection = "entry"

// Entry describes a server that passes requests to the other colour.
type Entry struct {
	Port int `json:"port"`
}

// Peer is another process of the service.
type Peer struct{ Address, Secret string }

// Ticket is what the sender of a hop tells its peer.
type Ticket struct {
	Decisions string `json:"d"`
	// IsLookup means that the sender lacks an asset. The peer must not look for it elsewhere.
	IsLookup bool `json:"l,omitempty"`
}

// envelope adds the facts about the client's connection.
type envelope struct {
	Ticket
	RemoteAddr string     `json:"a"`
	TLS        *clientTLS `json:"t,omitempty"`
}

func sign(secret, payload string) string {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write([]byte(payload))
	return base64.RawURLEncoding.EncodeToString(mac.Sum(nil))
}

// seal returns the value of the header for a request of a client.
func seal(secret string, t Ticket, r *http.Request) string {
	text, _ := json.Marshal(envelope{t, r.RemoteAddr, describeTLS(r.TLS)}) // the type has nothing that can fail
	payload := base64.RawURLEncoding.EncodeToString(text)
	return payload + "." + sign(secret, payload)
}

var errSignature = errors.New("the signature is not that of this process")

func unseal(secret, value string) (e envelope, err error) {
	payload, signature, _ := strings.Cut(value, ".")
	if !hmac.Equal([]byte(signature), []byte(sign(secret, payload))) {
		return e, errSignature
	}
	text, err := base64.RawURLEncoding.DecodeString(payload)
	if err == nil {
		err = json.Unmarshal(text, &e)
	}
	return e, err
}

// IsHop reports whether a request claims to come from a peer.
func IsHop(r *http.Request) bool { return r.Header[header] != nil }

// Accept returns the request as the client has sent it to the peer. If the hop is invalid, Accept answers with
// status 421 and returns nil. That also happens to a peer that has the secret of an earlier process.
func (l *Link) Accept(w http.ResponseWriter, r *http.Request) (*http.Request, Ticket) {
	e, err := unseal(l.Secret, r.Header.Get(header))
	r = r.WithContext(r.Context())
	if err == nil {
		r.TLS, err = e.TLS.restore()
	}
	if err != nil {
		w.Header().Set(header, "refused")
		w.Header().Set("Cache-Control", "no-store")
		http.Error(w, "invalid header "+header+": "+err.Error(), http.StatusMisdirectedRequest)
		return nil, Ticket{}
	}
	r.RemoteAddr, r.Header = e.RemoteAddr, maps.Clone(r.Header)
	delete(r.Header, header)
	return r, e.Ticket
}

// Config gives a middleware the other colour of its service.
type Config struct {
	Link *Link
	// Peers returns a few processes of the other colour, in the order in which to try them.
	Peers func() []Peer
	// Assets has the prefixes of the paths that the other colour may have.
	Assets []string
	// IsEntry means that the process decides its own channel too, and passes requests on.
	IsEntry bool
	// Balanced returns a context that ends when the process must leave its load balancer. Only an entry has it.
	Balanced func() context.Context
}
