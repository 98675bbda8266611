//go:build linux

package e2e

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/kubelet"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/transcript"
)

// TestTutorial types the commands of the tutorial for Kubernetes, except those that build its images.
func TestTutorial(t *testing.T) {
	skipUnlessEnabled(t)
	skipUnlessSoak(t)
	programs := imageProgramsDir("tutorial")
	if out, err := exec.Command("go", "build", "-C", repositoryRoot, "-o", programs+"/", "./examples/tutorial/grpc").CombinedOutput(); err != nil {
		t.Fatalf("go build: %v\n%s", err, out)
	}
	c := cluster.Start(t, map[string]kubelet.Image{
		"bluegreen:local": {Programs: imageProgramsDir("bluegreen"), Entrypoint: []string{"bluegreen"}},
		"tutorial:local":  {Programs: programs, Entrypoint: []string{"grpc"}},
	})
	devstack.RunT(t, devstack.WithAddr(nacosAddress), devstack.WithPushDelay(devstack.DefaultPushDelay), devstack.WithLogger(c.Logger("nacos")))
	transcript.Run(t, repositoryRoot+"/docs/start-kubernetes.md", func(command string) string {
		if !strings.Contains(command, " logs ") {
			return c.MustRun("", "sh", "-c", "cd "+repositoryRoot+" && NACOS="+nacosAddress+" && "+command)
		}
		// The node of the tests serves no logs.
		logs, _ := filepath.Glob(filepath.Join(c.Dir, "pods", "*gateway-*", "log"))
		if len(logs) != 1 {
			t.Fatalf("got the logs %q, want that of one gateway", logs)
		}
		text, err := os.ReadFile(logs[0])
		must(t, err)
		lines := strings.Split(strings.TrimSpace(string(text)), "\n")
		return lines[len(lines)-1]
	})
}
