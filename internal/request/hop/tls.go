package hop

import (
	"bytes"
	"crypto/ed25519"
	"crypto/rand"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"errors"
)

// serverName selects the TLS configuration for peers. The server's own certificate does not name its
// address, and a peer does not have the key of the client's certificate.
const serverName = "hop.bluegreen.invalid"

// peerTLS returns the configuration for both ends of a connection. Each end proves that it knows the secret.
func peerTLS(secret string, protocols ...string) (*tls.Config, error) {
	seed := sha256.Sum256([]byte("tls " + secret))
	key := ed25519.NewKeyFromSeed(seed[:])
	certificate, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, key.Public(), key)
	return &tls.Config{
		MinVersion: tls.VersionTLS13, ServerName: serverName, NextProtos: protocols, SessionTicketsDisabled: true,
		Certificates: []tls.Certificate{{Certificate: [][]byte{certificate}, PrivateKey: key}},
		ClientAuth:   tls.RequireAnyClientCert,

		InsecureSkipVerify: true, //nolint:gosec // VerifyConnection accepts only one key
		VerifyConnection: func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 || !key.Public().(ed25519.PublicKey).Equal(s.PeerCertificates[0].PublicKey) {
				return errors.New("the other end does not know the secret of the hop")
			}
			return nil
		},
	}, err
}

// withPeerTLS returns a copy of a server's configuration that also accepts peers.
func withPeerTLS(own *tls.Config, secret string) (*tls.Config, error) {
	peers, err := peerTLS(secret, "h2", "http/1.1")
	both := own.Clone()
	both.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		switch {
		case hello.ServerName == serverName:
			return peers, nil
		case own.GetConfigForClient != nil:
			return own.GetConfigForClient(hello)
		}
		return nil, nil
	}
	return both, err
}

// clientTLS is the state of the client's connection. A list of certificates is their joined DER.
type clientTLS struct {
	Version, CipherSuite uint16
	ServerName, Protocol string
	Certificates         []byte
	Chains               [][]byte
}

func describeTLS(s *tls.ConnectionState) *clientTLS {
	if s == nil {
		return nil
	}
	c := &clientTLS{s.Version, s.CipherSuite, s.ServerName, s.NegotiatedProtocol, joinDER(s.PeerCertificates), nil}
	for _, chain := range s.VerifiedChains {
		c.Chains = append(c.Chains, joinDER(chain))
	}
	return c
}

func joinDER(certificates []*x509.Certificate) []byte {
	var all bytes.Buffer
	for _, c := range certificates {
		all.Write(c.Raw)
	}
	return all.Bytes()
}

func (c *clientTLS) restore() (s *tls.ConnectionState, err error) {
	if c == nil {
		return nil, nil
	}
	s = &tls.ConnectionState{HandshakeComplete: true, Version: c.Version, CipherSuite: c.CipherSuite, ServerName: c.ServerName, NegotiatedProtocol: c.Protocol}
	s.PeerCertificates, err = x509.ParseCertificates(c.Certificates)
	for _, der := range c.Chains {
		chain, chainErr := x509.ParseCertificates(der)
		s.VerifiedChains, err = append(s.VerifiedChains, chain), errors.Join(err, chainErr)
	}
	return s, err
}
