package nacos

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

// Version2 is the version that [RunNacos2] runs. Like [Version], it is a repackaged build; use it only for tests.
const Version2 = "2.2.4"

//go:embed v2/pom.xml
var nacos2POM []byte

//go:embed v2/artifacts.sha256
var nacos2Checksums []byte

//go:embed v2/NacosMain.java
var nacos2LauncherSource []byte

//go:embed v2/PasswordEncoderUtil.java
var nacos2PasswordEncoderSource []byte

func nacos2Bundle() javabundle.Bundle {
	return javabundle.Bundle{
		Name:      "nacos-" + Version2,
		POM:       nacos2POM,
		Checksums: nacos2Checksums,
		Sources: map[string][]byte{
			"bluegreen/integration/NacosMain.java": nacos2LauncherSource,

			"com/alibaba/nacos/plugin/auth/impl/utils/PasswordEncoderUtil.java": nacos2PasswordEncoderSource,
		},
	}
}

// PrepareNacos2 is like [Prepare] for [RunNacos2]. It downloads about 120 MB.
func PrepareNacos2(ctx context.Context) error { return prepare(ctx, nacos2Bundle()) }

// RunNacos2 is like [RunT] for a Nacos 2 on a MySQL of its own. The embedded storage of this version ignores
// compare-and-set. The server opens its gRPC ports on all interfaces, so the test needs a private network.
func RunNacos2(t testing.TB, opts Options) *Server {
	t.Helper()
	opts.isNacos2 = true
	opts.Database = runMySQL(t, nacos2Bundle(), "META-INF/nacos-db.sql")
	return RunT(t, opts)
}

// IsNacos2 reports whether the server has the HTTP API of Nacos 2 instead of that of Nacos 3.
func (s *Server) IsNacos2() bool { return s.opts.isNacos2 }

// nacos2Properties returns the properties that Nacos 2 needs in addition, or under other names.
func (s *Server) nacos2Properties() map[string]string {
	return map[string]string{
		"server.port":                               fmt.Sprint(s.port),
		"server.servlet.contextPath":                "/nacos",
		"server.error.include-message":              "ALWAYS",
		"spring.main.allow-circular-references":     "true",
		"management.metrics.export.elastic.enabled": "false",
		"management.metrics.export.influx.enabled":  "false",
	}
}

// nacos2SchemaPassword is the password that the schema of Nacos 2 gives the administrator.
const nacos2SchemaPassword = "nacos"

// setNacos2AdminPassword makes [AdminPassword] valid.
func (s *Server) setNacos2AdminPassword(ctx context.Context) error {
	if _, err := s.fetchToken(ctx, Admin, AdminPassword); err == nil {
		return nil
	}
	token, err := s.fetchToken(ctx, Admin, nacos2SchemaPassword)
	if err != nil {
		return err
	}
	form := url.Values{"username": {Admin}, "newPassword": {AdminPassword}}
	_, changeErr := s.callUserAPI(ctx, http.MethodPut, "/v1/auth/users?accessToken="+token, form)
	_, err = s.fetchToken(ctx, Admin, AdminPassword)
	return errors.Join(changeErr, err)
}
