//go:build linux

package e2e

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// readBuildCommand returns the shell command with which the Dockerfile builds the programs into $OUT.
func readBuildCommand() (string, error) {
	text, err := os.ReadFile(filepath.Join(repositoryRoot, "Dockerfile"))
	if err != nil {
		return "", err
	}
	for line := range strings.Lines(strings.ReplaceAll(string(text), "\\\n", "")) {
		if strings.HasPrefix(line, "RUN go build ") {
			return strings.TrimPrefix(line, "RUN "), nil
		}
	}
	return "", errors.New(`the Dockerfile has no line that begins with "RUN go build"`)
}

func TestDockerignoreKeepsAllPackagesOfThePrograms(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(repositoryRoot, ".dockerignore"))
	must(t, err)
	var packages []byte
	for dir, program := range map[string]string{repositoryRoot: "./cmd/bluegreen", repositoryRoot + "/controller": "./cmd/bluegreen-controller"} {
		out, err := exec.Command("go", "list", "-C", dir, "-deps", "-f", "{{.ImportPath}}/", program).CombinedOutput()
		if err != nil {
			t.Fatalf("go list %s: %v\n%s", program, err, out)
		}
		packages = append(packages, out...)
	}
	for line := range strings.Lines(string(text)) {
		folder := strings.TrimSpace(line)
		if strings.Contains(string(packages), "github.com/bluegreen-go/bluegreen/"+folder+"/") {
			t.Errorf(".dockerignore excludes %s, but the programs import a package from there", folder)
		}
	}
}
