package panel

import (
	"fmt"
	"os"
	"testing"

	"go.uber.org/goleak"

	"github.com/bluegreen-go/bluegreen/integration/loopback"
)

func TestMain(m *testing.M) { os.Exit(loopback.Shared(tidy{m}, Prepare)) }

// tidy closes the browser after the last test and then checks for leaked goroutines.
type tidy struct{ *testing.M }

func (t tidy) Run() int {
	code := t.M.Run()
	chromium.close()
	if code != 0 {
		return code
	}
	if err := goleak.Find(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return 0
}
