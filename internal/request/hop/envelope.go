package hop

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"hash"
	"net/http"
	"strconv"
	"strings"
	"time"
)

// header has the signed envelope in a request. In a response with status 421, it has a reply.
const header = "Bluegreen-Hop"

// reply is the reason why a peer has not run its handler.
type reply string

const (
	replyReady     reply = "ready" // to a valid greeting
	replySignature reply = "wrong signature"
	replyTime      reply = "wrong time"
	replyNoRelease reply = "no release"
)

// maxAge is how far the time of a hop may be from the clock of its receiver.
const maxAge = time.Minute

// Ticket is what the sender of a hop tells its peer.
type Ticket struct {
	Decisions string
	// IsLookup means that the sender lacks an asset. The peer must not look for it elsewhere.
	IsLookup bool
}

// envelope has the ticket and the facts about the client's connection. Its text is
//
//	SIGNATURE;TIME;FLAGS;DECISIONS;ADDRESS;TLS;CONNECTION
type envelope struct {
	Ticket

	remoteAddr string
	tls        *clientTLS
	sentAt     int64 // Unix seconds on the clock of the receiver
	connection string

	isGreeting       bool // only asks whether the peer would accept hops
	closes, isHTTP10 bool
}

// flags returns the fields of the bits in FLAGS.
func (e *envelope) flags() [4]*bool {
	return [...]*bool{&e.isGreeting, &e.IsLookup, &e.closes, &e.isHTTP10}
}

func newEnvelope(t Ticket, r *http.Request, at time.Time) envelope {
	return envelope{
		Ticket: t, remoteAddr: r.RemoteAddr, tls: describeTLS(r.TLS), sentAt: at.Unix(),
		connection: strings.TrimSpace(strings.Join(r.Header["Connection"], ", ")), closes: r.Close, isHTTP10: !r.ProtoAtLeast(1, 1),
	}
}

// signer signs with one secret, for one goroutine at a time.
type signer struct {
	mac       hash.Hash
	text, sum []byte
}

func newSigner(secret string) *signer { return &signer{mac: hmac.New(sha256.New, []byte(secret))} }

// sign returns the signature of some lines. It is valid until the next call.
func (s *signer) sign(first string, more ...string) []byte {
	s.text = append(s.text[:0], first...)
	for _, line := range more {
		s.text = append(append(s.text, '\n'), line...)
	}
	s.mac.Reset()
	s.mac.Write(s.text)
	s.sum = s.mac.Sum(s.sum[:0])
	s.text = base64.RawURLEncoding.AppendEncode(s.text[:0], s.sum)
	return s.text
}

func (s *signer) signRequest(payload string, r *http.Request) []byte {
	return s.sign(payload, r.Method, r.Host, r.URL.EscapedPath(), r.URL.RawQuery)
}

// seal returns the value of the header.
func (s *signer) seal(e envelope, r *http.Request) string {
	bits, tls := 0, ""
	for i, isSet := range e.flags() {
		if *isSet {
			bits |= 1 << i
		}
	}
	if e.tls != nil {
		tls = encodeJSON(e.tls)
	}
	payload := strings.Join([]string{strconv.FormatInt(e.sentAt, 10), strconv.Itoa(bits), e.Decisions, e.remoteAddr, tls, e.connection}, ";")
	return string(s.signRequest(payload, r)) + ";" + payload
}

func (s *signer) unseal(value string, r *http.Request) (e envelope, ok bool) {
	signature, rest, _ := strings.Cut(value, ";")
	if !hmac.Equal([]byte(signature), s.signRequest(rest, r)) {
		return e, false
	}
	next := func() (field string) { field, rest, _ = strings.Cut(rest, ";"); return field }
	e.sentAt, _ = strconv.ParseInt(next(), 10, 64) // 0 after an error
	bits, err := strconv.Atoi(next())
	for i, isSet := range e.flags() {
		*isSet = bits&(1<<i) != 0
	}
	e.Decisions, e.remoteAddr, ok = next(), next(), err == nil && e.sentAt != 0
	if tls := next(); tls != "" {
		e.tls = new(clientTLS)
		ok = ok && decodeJSON(tls, e.tls)
	}
	e.connection = rest
	return e, ok
}

func encodeJSON(v any) string {
	text, _ := json.Marshal(v) // the types have nothing that can fail
	return base64.RawURLEncoding.EncodeToString(text)
}

func decodeJSON(encoded string, into any) (ok bool) {
	text, err := base64.RawURLEncoding.DecodeString(encoded)
	return err == nil && json.Unmarshal(text, into) == nil
}

// IsHop reports whether a request claims to come from a peer.
func IsHop(r *http.Request) bool { return r.Header[header] != nil }

// Accept returns a copy of r as the client has sent it to the peer. isInRelease gets the ticket of a correctly
// signed hop. If the hop is invalid or only a greeting, Accept answers with status 421 and returns nil.
func (l *Link) Accept(w http.ResponseWriter, r *http.Request, isInRelease func(Ticket) bool) (*http.Request, Ticket) {
	s := l.signers.Get().(*signer)
	e, isSigned := s.unseal(r.Header.Get(header), r)
	l.signers.Put(s)
	state, err := e.tls.restore()
	switch {
	case !isSigned || err != nil:
		l.writeReply(w, replySignature)
	case !e.isGreeting && l.now().Sub(time.Unix(e.sentAt, 0)).Abs() > maxAge:
		l.writeReply(w, replyTime)
	case !isInRelease(e.Ticket):
		l.writeReply(w, replyNoRelease)
	case e.isGreeting:
		l.writeReply(w, replyReady)
	default:
		r = r.WithContext(r.Context())
		r.TLS, r.RemoteAddr, r.Close = state, e.remoteAddr, e.closes
		delete(r.Header, header)
		if e.connection != "" {
			r.Header["Connection"] = []string{e.connection}
		}
		if e.isHTTP10 {
			r.Proto, r.ProtoMinor = "HTTP/1.0", 0
		}
		return r, e.Ticket
	}
	return nil, Ticket{}
}

func (l *Link) writeReply(w http.ResponseWriter, text reply) {
	w.Header().Set(header, string(text))
	w.Header().Set("Cache-Control", "no-store")
	w.Header().Set("Date", l.now().UTC().Format(http.TimeFormat))
	http.Error(w, "header "+header+": "+string(text), http.StatusMisdirectedRequest)
}

// replyOf returns "" for the response of a handler.
func replyOf(res *http.Response) reply {
	if res.StatusCode != http.StatusMisdirectedRequest {
		return ""
	}
	return reply(res.Header.Get(header))
}
