// Package journeys_test runs the rows of internal/test/journey on real servers.
package journeys_test

import (
	"os"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/integration/javacaller"
	"github.com/bluegreen-go/bluegreen/integration/javaservice"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/integration/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/journey"
)

func TestMain(m *testing.M) {
	os.Exit(loopback.Shared(m, nacos.Prepare, rocketmq.Prepare, javacaller.Prepare, javaservice.Dubbo.Prepare))
}

func wantsAllRows() bool { return os.Getenv(journey.EnvRows) == "all" }

func TestJourneys(t *testing.T) {
	t.Parallel()
	rows := journey.RowsNamed(t, "grpc/given up", "grpc/rolled back", "consumer/released", "dubbo/released")
	if wantsAllRows() {
		rows = journey.Rows()
	}
	journey.Run(t, journey.Servers{Nacos: nacos.Shared(t).Addr(), NameServer: rocketmq.Shared(t).NameServer().Addr()}, rows)
}

func TestJourneysOnCluster(t *testing.T) {
	if !wantsAllRows() {
		t.Skip("run `make real-journeys`")
	}
	var members []string
	for _, member := range nacos.RunClusterT(t, 3, nacos.Options{}) {
		members = append(members, member.Addr())
	}
	journey.Run(t, journey.Servers{Nacos: strings.Join(members, ",")}, journey.RowsNamed(t, "grpc/given up", "grpc/rolled back", "job/released"))
}
