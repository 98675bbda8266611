package zookeeper

import (
	"context"
	_ "embed"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

// Version is the ZooKeeper version that Start runs.
const Version = "3.8.4"

//go:embed pom.xml
var pom []byte

//go:embed artifacts.sha256
var sums []byte

func bundle() javabundle.Bundle {
	return javabundle.Bundle{
		Name: "zookeeper-" + Version, POM: pom, Sums: sums,
		Resources: map[string][]byte{"logback.xml": []byte(logging)},
	}
}

// logging limits the output of the server to messages that are useful for errors.
const logging = `<configuration>
  <appender name="out" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%d{HH:mm:ss.SSS} %-5level %logger{0} %msg%n</pattern></encoder>
  </appender>
  <root level="INFO"><appender-ref ref="out"/></root>
</configuration>
`

// Prepare downloads and checks the server's artifacts (8 MB, once per machine), so that a later
// Start needs no network. Pass it to loopback.Main.
func Prepare(ctx context.Context) error {
	_, err := bundle().Resolve(ctx)
	return err
}
