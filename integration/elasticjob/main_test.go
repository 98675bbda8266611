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
	os.Exit(loopback.Main(tidy{m}, zookeeper.Prepare, elasticjob.Prepare))
}

// tidy stops ZooKeeper after the last test and then checks for leaked goroutines.
type tidy struct{ *testing.M }

func (t tidy) Run() int {
	code := t.M.Run()
	if zoo != nil {
		zoo.Stop()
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
