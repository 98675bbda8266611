package rocketmq

import (
	"context"
	_ "embed"
	"os"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

// Version is the RocketMQ version that Start runs by default.
const Version = "5.3.3"

// IsVersion4 is true if BLUEGREEN_ROCKETMQ=4 selects RocketMQ 4.9.7 for all servers. That version
// has no proxy and no ACL 2.0, and it listens on all interfaces.
var IsVersion4 = os.Getenv("BLUEGREEN_ROCKETMQ") == "4"

//go:embed v4/pom.xml
var mavenPOMVersion4 []byte

//go:embed v4/artifacts.sha256
var jarChecksumsVersion4 []byte

//go:embed pom.xml
var mavenPOM []byte

//go:embed artifacts.sha256
var jarChecksums []byte

func javaBundle() javabundle.Bundle {
	if IsVersion4 {
		return javabundle.Bundle{Name: "rocketmq-4.9.7", POM: mavenPOMVersion4, Checksums: jarChecksumsVersion4}
	}
	return javabundle.Bundle{Name: "rocketmq-" + Version, POM: mavenPOM, Checksums: jarChecksums}
}

// Prepare downloads and checks the artifacts of both programs (about 85 MB, once per machine), so
// that a later Start needs no network. Pass it to loopback.Main.
func Prepare(ctx context.Context) error {
	_, err := javaBundle().Resolve(ctx)
	return err
}
