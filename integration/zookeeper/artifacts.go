package zookeeper

import (
	"context"
	_ "embed"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

// Version is the ZooKeeper version that Start runs.
const Version = "3.8.4"

//go:embed pom.xml
var mavenPOM []byte

//go:embed artifacts.sha256
var jarChecksums []byte

func javaBundle() javabundle.Bundle {
	return javabundle.Bundle{
		Name: "zookeeper-" + Version, POM: mavenPOM, Checksums: jarChecksums,
		Resources: map[string][]byte{"logback.xml": []byte(logbackConfig)},
	}
}

// logbackConfig limits the output of the server to messages that are useful for errors.
const logbackConfig = `<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="out"/></root>
</configuration>
`

// Prepare downloads and checks the server's artifacts (8 MB, once per machine), so that a later
// Start needs no network. Pass it to loopback.Main.
func Prepare(ctx context.Context) error {
	_, err := javaBundle().Resolve(ctx)
	return err
}
