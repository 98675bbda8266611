package rocketmq

import (
	"context"
	_ "embed"

	"github.com/bluegreen-go/bluegreen/integration/internal/javabundle"
)

// Version is the RocketMQ version that Start runs.
const Version = "5.3.3"

//go:embed pom.xml
var pom []byte

//go:embed artifacts.sha256
var sums []byte

func bundle() javabundle.Bundle {
	return javabundle.Bundle{Name: "rocketmq-" + Version, POM: pom, Sums: sums}
}

// Prepare downloads and checks the artifacts of both programs (about 85 MB, once per machine), so
// that a later Start needs no network. Pass it to loopback.Main.
func Prepare(ctx context.Context) error {
	_, err := bundle().Resolve(ctx)
	return err
}
