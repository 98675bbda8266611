// Package nacostls checks TLS settings before nacos-sdk-go uses them. nacos-sdk-go 2.3.6 only logs a
// file that it cannot load. Without a CA file, it logs in without verifying the server.
package nacostls

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"os"
	"strconv"

	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
)

// The schemes of the HTTP port.
const (
	HTTP  = "http"
	HTTPS = "https"
)

// Setting contains the settings that must be consistent.
type Setting struct {
	TLS               constant.TLSConfig
	Scheme            string // of the HTTP port: HTTP, HTTPS or "" for the default
	HasUsername       bool   // a user name is set
	UsesAddressServer bool   // the servers come from an address server
}

// Error contains the name of the wrong setting: "TLS." with a field of [constant.TLSConfig], or
// "Scheme".
type Error struct {
	Field string
	Err   error
}

func (e *Error) Error() string { return e.Field + ": " + e.Err.Error() }

// Unwrap returns the cause.
func (e *Error) Unwrap() error { return e.Err }

// Environment variables of nacos-sdk-go. They apply if TLS is not configured.
const (
	envEnable   = "nacos_remote_client_rpc_tls_enable"
	envTrustAll = "nacos_remote_client_rpc_tls_trustAll"
	envCA       = "nacos_remote_client_rpc_tls_trustCollectionChainPath"
	envCert     = "nacos_remote_client_rpc_tls_certChainFile"
	envKey      = "nacos_remote_client_rpc_tls_certPrivateKey"
)

// Resolve returns the setting with its scheme, or an [*Error]. If the setting does not configure
// TLS, Resolve uses the environment variables of nacos-sdk-go, which apply only to the gRPC port.
func (s Setting) Resolve() (Setting, error) {
	if !s.TLS.Enable && !s.TLS.Appointed {
		if files := s.TLS.CaFile + s.TLS.CertFile + s.TLS.KeyFile; files != "" || s.TLS.TrustAll {
			return s, newFieldError("TLS.Enable", "must be true when other TLS settings are set")
		}
		s.readEnvironment()
	}
	s.TLS.Appointed = true
	switch s.Scheme {
	case "":
		s.Scheme = HTTP
		if s.TLS.Enable {
			s.Scheme = HTTPS
		}
	case HTTP:
	case HTTPS:
		if !s.TLS.Enable {
			return s, newFieldError("Scheme", "https requires TLS; enable TLS or use http")
		}
	default:
		return s, newFieldError("Scheme", "%q is neither http nor https", s.Scheme)
	}
	if !s.TLS.Enable {
		return s, nil
	}
	return s, s.check()
}

func (s *Setting) readEnvironment() {
	if on, err := strconv.ParseBool(os.Getenv(envEnable)); err != nil || !on {
		return
	}
	trust, _ := strconv.ParseBool(os.Getenv(envTrustAll))
	s.TLS = constant.TLSConfig{
		Enable: true, TrustAll: trust, CaFile: os.Getenv(envCA), CertFile: os.Getenv(envCert), KeyFile: os.Getenv(envKey),
	}
	if s.Scheme == "" {
		s.Scheme = HTTP
	}
}

func (s *Setting) check() error {
	c := &s.TLS
	if c.ServerNameOverride != "" {
		return newFieldError("TLS.ServerNameOverride", "is not supported; use the name in the server's certificate as the host of the address")
	}
	if c.CaFile != "" && c.TrustAll {
		return newFieldError("TLS.TrustAll", "cannot be combined with a CA file; unset one of them")
	}
	if c.CaFile != "" {
		if err := checkCA(c.CaFile); err != nil {
			return &Error{"TLS.CaFile", err}
		}
	}
	if err := checkKeyPair(c.CertFile, c.KeyFile); err != nil {
		return err
	}
	if !s.HasUsername || s.Scheme != HTTPS {
		return nil
	}
	if c.CaFile == "" && !c.TrustAll {
		return newFieldError("TLS.CaFile", "nacos-sdk-go would send the password without verifying the server; set the CA file")
	}
	if s.UsesAddressServer {
		return newFieldError("Scheme", "with an address server, nacos-sdk-go always logs in over http; set the scheme to http to accept that, or list the Nacos servers directly")
	}
	return nil
}

func checkCA(file string) error {
	text, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if !x509.NewCertPool().AppendCertsFromPEM(text) {
		return fmt.Errorf("file %s contains no PEM certificate", file)
	}
	return nil
}

func checkKeyPair(cert, key string) error {
	switch {
	case cert == "" && key == "":
		return nil
	case cert == "":
		return newFieldError("TLS.CertFile", "required when TLS.KeyFile is set")
	case key == "":
		return newFieldError("TLS.KeyFile", "required when TLS.CertFile is set")
	}
	if _, err := os.ReadFile(cert); err != nil {
		return &Error{"TLS.CertFile", err}
	}
	if _, err := tls.LoadX509KeyPair(cert, key); err != nil {
		return &Error{"TLS.KeyFile", err}
	}
	return nil
}

func newFieldError(field, format string, args ...any) error {
	if len(args) == 0 {
		return &Error{field, errors.New(format)}
	}
	return &Error{field, fmt.Errorf(format, args...)}
}

// Client returns the configuration of a TLS client with the same trust as nacos-sdk-go: the CAs of
// the system and those in the CA file.
func Client(c constant.TLSConfig) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, InsecureSkipVerify: c.TrustAll} //nolint:gosec // the operator has configured it
	if c.CaFile != "" {
		text, err := os.ReadFile(c.CaFile)
		if err != nil {
			return nil, err
		}
		if config.RootCAs, err = x509.SystemCertPool(); err != nil {
			return nil, err
		}
		config.RootCAs.AppendCertsFromPEM(text)
	}
	if c.CertFile != "" {
		pair, err := tls.LoadX509KeyPair(c.CertFile, c.KeyFile)
		if err != nil {
			return nil, err
		}
		config.Certificates = []tls.Certificate{pair}
	}
	return config, nil
}
