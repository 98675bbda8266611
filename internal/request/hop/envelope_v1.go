package hop

import (
	"crypto/hmac"
	"encoding/base64"
	"encoding/json"
	"strings"
)

// envelopeV1 is the format of release 0.3.0. Its signature covers neither the request nor a time, so a
// process sends it only to a peer of that release.
type envelopeV1 struct {
	Ticket
	RemoteAddr string     `json:"a"`
	TLS        *clientTLS `json:"t,omitempty"`
}

func (s *signer) sealV1(e envelopeV1) string {
	payload := encodeJSON(e)
	return payload + "." + string(s.sign(payload))
}

func (s *signer) unsealV1(value string) (e envelopeV1, ok bool) {
	payload, signature, _ := strings.Cut(value, ".")
	ok = hmac.Equal([]byte(signature), s.sign(payload)) && decodeJSON(payload, &e)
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
