package differences

import (
	"flag"
	"testing"

	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/rlog"

	"github.com/bluegreen-go/bluegreen/devstack/rocketmq"
	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

// TestMain runs all cases at once, because they mostly wait.
func TestMain(m *testing.M) {
	dubbotest.Main()
	_ = flag.Set("test.parallel", "16") // the flag exists
	rlog.SetLogLevel("fatal")
	primitive.PanicHandler = func(any) {} // the producer panics if an answer is outstanding at Shutdown
	leakcheck.Main(m)
}

func TestDifferences(t *testing.T) {
	for _, c := range Cases {
		t.Run(c.Name, func(t *testing.T) {
			t.Parallel()
			broker := rocketmq.RunT(t, rocketmq.WithPropertyFilter())
			Run(t, c, broker.NameServerAddr())
		})
	}
}
