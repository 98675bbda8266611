package weight

import (
	"bytes"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

const (
	module = "github.com/bluegreen-go/bluegreen"
	root   = "../.."
)

var (
	update = flag.Bool("update", false, "write what is linked to testdata")
	sizes  = flag.Bool("sizes", false, "build a program with each package as well, and log its size")
)

// TestLinkedModules creates a program for each public package that imports only this package. It
// compares the linked modules with the list in testdata. A package without a list fails the test.
func TestLinkedModules(t *testing.T) {
	packages := public(t)
	for _, path := range packages {
		t.Run(path, func(t *testing.T) {
			p := newProgram(t, path)
			got := p.modules()
			if *sizes {
				t.Logf("| %s | %d | %.1f MB |", path, len(got), float64(p.size())/1e6)
			}
			if *update {
				write(t, path, got)
				return
			}
			for _, problem := range differences(got, read(t, path)) {
				t.Error(problem)
			}
		})
	}
	for _, problem := range strays(t, packages) {
		t.Error(problem)
	}
}

// public returns the packages that other modules can import, without the module's path. The
// module's root package is ".".
func public(t *testing.T) (packages []string) {
	t.Helper()
	cmd := exec.Command("go", "list", "-f", "{{if ne .Name \"main\"}}{{.ImportPath}}{{end}}", "./...")
	cmd.Dir = root
	for path := range strings.FieldsSeq(run(t, cmd)) {
		if path = strings.TrimPrefix(path, module+"/"); path == module {
			path = "."
		}
		if !slices.Contains(strings.Split(path, "/"), "internal") {
			packages = append(packages, path)
		}
	}
	if len(packages) == 0 {
		t.Fatal("no public packages found")
	}
	return packages
}

// program is a module that imports one package of this module.
type program struct {
	t   *testing.T
	dir string
}

func newProgram(t *testing.T, path string) program {
	t.Helper()
	at, err := filepath.Abs(root)
	if err != nil {
		t.Fatal(err)
	}
	sums, err := os.ReadFile(filepath.Join(root, "go.sum"))
	if err != nil {
		t.Fatal(err)
	}
	p := program{t, t.TempDir()}
	p.file("go.mod", "module example.org/program\n\n"+goLine(t)+"\n\nrequire "+module+" v0.0.0\n\nreplace "+module+" => "+at+"\n")
	p.file("go.sum", string(sums))
	p.file("main.go", fmt.Sprintf("package main\n\nimport _ %q\n\nfunc main() {}\n", strings.TrimSuffix(module+"/"+path, "/.")))
	return p
}

// goLine returns the line with the Go version in the go.mod of this module.
func goLine(t *testing.T) string {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(raw)) {
		if strings.HasPrefix(line, "go ") {
			return strings.TrimSpace(line)
		}
	}
	t.Fatal("go.mod has no line for Go's version")
	return ""
}

func (p program) file(name, text string) {
	p.t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

// command returns a go command that runs in the program's module. It selects the versions of the
// dependencies as for a service. The modules in the local cache are sufficient.
func (p program) command(args ...string) *exec.Cmd {
	cmd := exec.Command("go", args...)
	cmd.Dir = p.dir
	cmd.Env = append(os.Environ(), "GOFLAGS=-mod=mod", "GOWORK=off", "GOSUMDB=off")
	return cmd
}

// modules returns the modules that the program links, sorted, without the program's own module.
func (p program) modules() []string {
	p.t.Helper()
	out := run(p.t, p.command("list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", "."))
	all := strings.Fields(out)
	slices.Sort(all)
	return slices.Compact(all)
}

// size returns the size of the program in bytes, without debug information.
func (p program) size() int64 {
	p.t.Helper()
	run(p.t, p.command("build", "-ldflags=-s -w", "-o", "program", "."))
	info, err := os.Stat(filepath.Join(p.dir, "program"))
	if err != nil {
		p.t.Fatal(err)
	}
	return info.Size()
}

func run(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, stderr.String())
	}
	return string(out)
}

// list returns the path of the file with the modules that a package may link.
func list(path string) string {
	if path == "." {
		path = "bluegreen"
	}
	return filepath.Join("testdata", strings.ReplaceAll(path, "/", "_")+".txt")
}

func read(t *testing.T, path string) []string {
	t.Helper()
	raw, err := os.ReadFile(list(path))
	if errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("package %s has no list; see what it links: go test ./weight -update (in tools)", path)
	}
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(raw))
}

func write(t *testing.T, path string, modules []string) {
	t.Helper()
	if err := os.WriteFile(list(path), []byte(strings.Join(modules, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// differences returns the modules that are linked but not in the list, and the reverse.
func differences(got, want []string) (problems []string) {
	for _, m := range got {
		if !slices.Contains(want, m) {
			problems = append(problems, "links "+m+", which its list does not have")
		}
	}
	for _, m := range want {
		if !slices.Contains(got, m) {
			problems = append(problems, "does not link "+m+" any more, which its list has")
		}
	}
	return problems
}

// strays returns the lists without a package.
func strays(t *testing.T, packages []string) (problems []string) {
	t.Helper()
	files, err := filepath.Glob(list("*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if !slices.ContainsFunc(packages, func(p string) bool { return list(p) == f }) {
			problems = append(problems, f+" belongs to no public package")
		}
	}
	return problems
}

func TestDifferences(t *testing.T) {
	tests := []struct {
		got, want []string
		problems  int
	}{
		{[]string{"a", "b"}, []string{"a", "b"}, 0},
		{[]string{"a", "b"}, []string{"a"}, 1},
		{[]string{"a"}, []string{"a", "b"}, 1},
		{[]string{"c"}, []string{"a", "b"}, 3},
		{nil, nil, 0},
	}
	for _, tt := range tests {
		if got := differences(tt.got, tt.want); len(got) != tt.problems {
			t.Errorf("differences(%q, %q) = %q, want %d", tt.got, tt.want, got, tt.problems)
		}
	}
}

func TestStrays(t *testing.T) {
	if got := strays(t, nil); len(got) == 0 {
		t.Error("no strays found although no package is known")
	}
}
