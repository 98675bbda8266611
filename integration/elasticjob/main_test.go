package elasticjob_test

import (
	"fmt"
	"os"
	"testing"

	"go.uber.org/goleak"

	"github.com/bluegreen-go/bluegreen/integration/elasticjob"
	"github.com/bluegreen-go/bluegreen/integration/loopback"
	"github.com/bluegreen-go/bluegreen/integration/zookeeper"
)

func TestMain(m *testing.M) {
	os.Exit(loopback.Main(leakCheckingMain{m}, zookeeper.Prepare, elasticjob.Prepare))
}

// leakCheckingMain stops ZooKeeper after the last test and then checks for leaked goroutines.
type leakCheckingMain struct{ *testing.M }

func (t leakCheckingMain) Run() int {
	code := t.M.Run()
	if sharedZooKeeper != nil {
		sharedZooKeeper.Stop()
	}
	if code != 0 {
		return code
	}
	if err := goleak.Find(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}
