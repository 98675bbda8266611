package rpc_test

import (
	"flag"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
)

// envOwnProcess makes the test binary run the package's example, or one test. They need a process of their own,
// because they install the adapter in dubbo-go's global maps, and dubbo-go leaves goroutines behind.
const envOwnProcess = "BLUEGREEN_TEST_OWN_PROCESS"

func TestMain(m *testing.M) {
	dubbotest.Main()
	if os.Getenv(envOwnProcess) != "" {
		os.Exit(m.Run())
	}
	_ = flag.Set("test.parallel", "3") // nodes wait for each other most of the time
	flag.Parse()
	_ = flag.Set("test.skip", strings.TrimPrefix(flag.Lookup("test.skip").Value.String()+"|^Example$", "|"))
	leakcheck.Main(m)
}

func TestExamplePrintsItsOutput(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	exe, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), exe, "-test.run=^Example$", "-test.v")
	cmd.Dir = t.TempDir()
	cmd.Env = append(os.Environ(), envOwnProcess+"=1", "XDG_CACHE_HOME="+cmd.Dir, "HOME="+cmd.Dir, "BLUE_GREEN_NACOS_TIMEOUT=2m")
	if out, err := cmd.CombinedOutput(); err != nil || !strings.Contains(string(out), "--- PASS: Example") {
		t.Errorf("%v\n%s", err, out)
	}
}
