package readme

import (
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) {
	if os.Getenv(envGreeter) != "" { // dubbo-go's client leaves goroutines behind
		os.Exit(m.Run())
	}
	leakcheck.Main(m)
}
