package frameworks

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
)

// stepsPattern matches the blocks of the tutorial that build a version, and then start or release it.
var stepsPattern = regexp.MustCompile("(?s)```shell-script\n(go build .*?)```")

// stopAtExit ends the processes of the tutorial's commands, and waits for them.
const stopAtExit = `trap 'pids="$(jobs -p) $(cat */*.pid)"; kill $pids
for pid in $pids; do while ps -o stat= -p $pid | grep -qv Z; do sleep 1; done; done' EXIT
`

// TestTutorialReleasesOwnServices types the commands with which the tutorial starts and releases the programs of
// gin-dubbo. Only their ports differ from the page.
func TestTutorialReleasesOwnServices(t *testing.T) {
	t.Parallel()
	dir, source, nacos := t.TempDir(), must(filepath.Abs("gin-dubbo"))(t), devstack.RunT(t).Addr()
	order, stock := freeport.New(t), freeport.New(t)
	adapt := strings.NewReplacer(
		"127.0.0.1:8848", nacos, "127.0.0.1:8080", freeport.Addr(t),
		"20000", strconv.Itoa(freeport.New(t)), "20001", strconv.Itoa(order), "20002", strconv.Itoa(stock),
		"s/port: 200/port: 201/", fmt.Sprintf("s/port: %d/port: %d/; s/port: %d/port: %d/", order, freeport.New(t), stock, freeport.New(t)),
		"go build -o bin/", `go build -C "$SOURCE" -buildvcs=false -ldflags=-s -o "$PWD"/bin/`,
		"./shop.sh restart", "./restart.sh",
	).Replace
	for _, name := range []string{"gateway/dubbogo.yaml", "order/dubbogo.yaml", "stock/dubbogo.yaml", "restart.sh"} {
		writeFile(t, filepath.Join(dir, name), adapt(readFile(t, filepath.Join(source, name))))
	}
	for _, name := range []string{"v2.yaml", "deploy.sh"} {
		writeFile(t, filepath.Join(dir, name), adapt(readFile(t, "../tutorial/"+name)))
	}
	script := `go build -C "$SOURCE/../../.." -buildvcs=false -ldflags=-s -o "$PWD" ./cmd/bluegreen` + "\n" + stopAtExit
	for _, block := range stepsPattern.FindAllStringSubmatch(readFile(t, "../../docs/getting-started.md"), -1) {
		script += adapt(block[1])
	}

	ctx, cancel := context.WithTimeout(t.Context(), 6*eventually.Limit) // for three builds and a release
	defer cancel()
	shell := exec.CommandContext(ctx, "bash", "-ec", script)
	shell.Cancel = func() error { return shell.Process.Signal(syscall.SIGTERM) }
	shell.Dir = dir
	shell.Env = append(os.Environ(), "SOURCE="+source, "PATH="+dir+":"+os.Getenv("PATH"), "BLUE_GREEN_NACOS_ADDR="+nacos)
	output, err := shell.CombinedOutput()
	t.Logf("%s", output)
	if err != nil || strings.Contains(string(output), "not controlled:") {
		t.Fatalf("got the error %v, want a release without an error and without an oversight", err)
	}
	answers := slices.Compact(slices.Sorted(strings.Lines(readFile(t, filepath.Join(dir, "answers.log")))))
	if want := []string{"order v1, stock v1\n", "order v2, stock v2\n"}; !slices.Equal(answers, want) {
		t.Errorf("got the answers %q, want %q", answers, want)
	}
}

func readFile(t *testing.T, name string) string { return string(must(os.ReadFile(name))(t)) }

func writeFile(t *testing.T, name, text string) {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(name, []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
}
