package nacos

import (
	"context"
	_ "embed"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
)

// Version is the Nacos version that Start runs. The Nacos project does not publish its server in
// Maven repositories. This is a repackaged build of the same sources; use it only for tests.
const Version = "3.1.0"

//go:embed pom.xml
var mavenPOM []byte

//go:embed artifacts.sha256
var jarChecksums []byte

//go:embed java/NacosMain.java
var launcherSource []byte

//go:embed java/LostRegistration.java
var lostRegistrationFixSource []byte

//go:embed java/SafeBcryptPasswordEncoder.java
var passwordEncoderSource []byte

func javaBundle() javabundle.Bundle {
	return javabundle.Bundle{
		Name:      "nacos-" + Version,
		POM:       mavenPOM,
		Checksums: jarChecksums,
		Sources: map[string][]byte{
			"bluegreen/integration/NacosMain.java":        launcherSource,
			"bluegreen/integration/LostRegistration.java": lostRegistrationFixSource,

			"com/alibaba/nacos/plugin/auth/impl/SafeBcryptPasswordEncoder.java": passwordEncoderSource,
		},
	}
}

// Prepare downloads and checks the server's artifacts (about 150 MB, once per machine), so that a
// later Start needs no network. Pass it to loopback.Main.
func Prepare(ctx context.Context) error { return prepare(ctx, javaBundle()) }

func prepare(ctx context.Context, bundle javabundle.Bundle) error {
	if login.External != "" {
		return nil
	}
	_, err := bundle.Resolve(ctx)
	return err
}
