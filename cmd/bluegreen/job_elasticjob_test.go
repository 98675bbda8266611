package main

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

func TestElasticjobUsage(t *testing.T) {
	const zookeeper = "job elasticjob order --zookeeper 127.0.0.1:1 --zookeeper-namespace jobs "
	withCLI(t, func(_ *testing.T, d *testCLI) {
		for line, want := range map[string]string{
			"job elasticjob":                               "SERVICE is missing",
			"job elasticjob order":                         "--zookeeper is missing",
			"job elasticjob order --zookeeper 127.0.0.1:1": "--zookeeper-namespace is missing",
			zookeeper:                                                     "want --blue and --green",
			zookeeper + "--blue 10.0.0":                                   "want ip or CIDR",
			zookeeper + "--blue 10.0.0.1:8080":                            "want ip or CIDR",
			zookeeper + "--blue 10.0.0.1 --green 10.0.0.1":                "both blue and green",
			zookeeper + "--blue 10.0.0.1 --zookeeper-auth me":             "want user:password",
			zookeeper + "--blue 10.0.0.1 --zookeeper-auth @/no/such/file": "--zookeeper-auth",
			zookeeper + "--blue 10.0.0.1 --job [":                         `--job "["`,
		} {
			d.expectExit(line, exit.Usage, want)
		}
	})
}

func TestElasticjobWithoutZooKeeper(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testElasticjobWithoutZooKeeper)
}

func testElasticjobWithoutZooKeeper(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	var out bytes.Buffer
	code := cli.Run(ctx, cli.Environment{Out: &out, Err: &out}, strings.Fields("job elasticjob order --zookeeper 127.0.0.1:1 --zookeeper-namespace jobs --blue 10.0.0.1"))
	if got := out.String(); code != exit.Failed || !strings.Contains(got, "cannot open a session with ZooKeeper at [127.0.0.1:1]") || !strings.Contains(got, "refused") {
		t.Errorf("exit %d: %s", code, got)
	}
}
