package javaservice_test

import (
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/javaservice"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
)

func TestMain(m *testing.M) {
	os.Exit(loopback.Shared(m, nacos.Prepare, javaservice.Dubbo.Prepare, javaservice.Spring.Prepare))
}

// TestReleases runs the journeys of the examples, apart from the one in package journeys.
func TestReleases(t *testing.T) {
	hook, err := javaservice.Path("pause.sh")
	if err != nil {
		t.Fatal(err)
	}
	rows := journey.JavaRows(javaservice.Dubbo.Program(t), javaservice.Spring.Program(t), hook)
	journey.Run(t, journey.Servers{Nacos: nacos.Shared(t).Addr()}, rows)
}
