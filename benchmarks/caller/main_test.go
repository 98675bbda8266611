package caller

import (
	"os"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
)

// TestMain does not check for leaked goroutines, because the references of dubbo-go in this process
// are never closed.
func TestMain(m *testing.M) {
	dubbotest.Main()
	os.Exit(m.Run())
}
