//go:build linux

package e2e

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/go-logr/logr"
	"sigs.k8s.io/controller-runtime/pkg/log"

	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/kubelet"
	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/netns"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

const (
	envEnableTests = "BLUEGREEN_KUBERNETES"
	repositoryRoot = "../.." // of the repository
	shopImage      = "registry.example.com/shop:"
)

func init() { kubelet.RunContainerIfAsked() }

func TestMain(m *testing.M) {
	code, err := runTests(m)
	if err != nil {
		fmt.Fprintln(os.Stderr, "e2e:", err)
		code = 1
	}
	os.Exit(code)
}

func runTests(m *testing.M) (int, error) {
	if os.Getenv(envEnableTests) != "1" {
		return m.Run(), nil
	}
	if netns.IsInside() {
		if err := netns.EnableLoopback(); err != nil {
			return 0, err
		}
		log.SetLogger(logr.Discard())
		return m.Run(), nil
	}
	var missing error
	for _, program := range cluster.Programs {
		_, err := exec.LookPath(program)
		missing = errors.Join(missing, err)
	}
	if missing != nil {
		return 0, fmt.Errorf("%s=1 needs the programs of Kubernetes:\n%w", envEnableTests, missing)
	}
	if err := buildPrograms(); err != nil { // here, because it may download modules
		return 0, err
	}
	return netns.RunEachTest()
}

// imageProgramsDir returns the folder with the programs of an image. The folder stays between runs, so
// that Go links only the programs that have changed.
func imageProgramsDir(image string) string {
	dir, _ := filepath.Abs(filepath.Join(repositoryRoot, "bin", "e2e", image)) // fails only without a working directory
	return dir
}

func buildPrograms() error {
	command, err := readBuildCommand()
	if err != nil {
		return err
	}
	product := exec.Command("sh", "-c", command)
	product.Dir, product.Env = repositoryRoot, append(os.Environ(), "OUT="+imageProgramsDir("bluegreen"))
	shop := exec.Command("go", "build", "-ldflags=-s -w", "-o", imageProgramsDir("shop")+"/", "./internal/shop")
	for _, cmd := range []*exec.Cmd{product, shop} {
		if out, err := cmd.CombinedOutput(); err != nil {
			return fmt.Errorf("%s: %w\n%s", cmd, err, out)
		}
	}
	return buildJavaService()
}

// images returns the images that the node can pull.
func images() map[string]kubelet.Image {
	all := map[string]kubelet.Image{"registry.example.com/bluegreen:test": {Programs: imageProgramsDir("bluegreen"), Entrypoint: []string{"bluegreen"}}}
	for _, tag := range []string{"v1", "v2", "v3", "v3-failing", "v3-crashing", "v3-dying", "http1", "http2"} {
		all[shopImage+tag] = kubelet.Image{Programs: imageProgramsDir("shop"), Entrypoint: []string{"shop"}, Env: []string{"IMAGE_TAG=" + tag, "BLUE_GREEN_NACOS_ADDR=" + nacosAddress}}
	}
	if isJavaEnabled() {
		for tag, service := range map[string]string{"java1": "order", "java2": "order", "java3": "order", "javapoints": "points"} {
			all[shopImage+tag] = javaImage(service, tag)
		}
	}
	return all
}

func skipUnlessEnabled(t *testing.T) {
	t.Helper()
	if os.Getenv(envEnableTests) != "1" {
		t.Skipf("set %s=1 to test with the programs of Kubernetes", envEnableTests)
	}
}

func skipUnlessSoak(t *testing.T) {
	t.Helper()
	if !soak.On() {
		t.Skip("set BLUEGREEN_SOAK=1 to run the long tests")
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
