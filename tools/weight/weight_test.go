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
	modulePath     = "github.com/bluegreen-go/bluegreen"
	repositoryRoot = "../.."
)

var (
	updateFlag = flag.Bool("update", false, "write the lists of linked modules to testdata")
	sizesFlag  = flag.Bool("sizes", false, "build a program with each package as well, and log its size")
)

// TestLinkedModules creates a program for each public package that imports only this package. It
// compares the linked modules with the list in testdata. A package without a list fails the test.
func TestLinkedModules(t *testing.T) {
	packages := listPublicPackages(t)
	for _, path := range packages {
		t.Run(path, func(t *testing.T) {
			p := newProgram(t, path)
			got := p.linkedModules()
			if *sizesFlag {
				t.Logf("| %s | %d | %.1f MB |", path, len(got), float64(p.binarySize())/1e6)
			}
			if *updateFlag {
				writeModuleList(t, path, got)
				return
			}
			for _, problem := range diffModules(got, readModuleList(t, path)) {
				t.Error(problem)
			}
		})
	}
	for _, problem := range findOrphanedLists(t, packages) {
		t.Error(problem)
	}
}

// listPublicPackages returns the packages that other modules can import, without the module's path. The
// module's root package is ".".
func listPublicPackages(t *testing.T) (packages []string) {
	t.Helper()
	cmd := exec.Command("go", "list", "-f", "{{if and .GoFiles (ne .Name \"main\")}}{{.ImportPath}}{{end}}", "./...")
	cmd.Dir = repositoryRoot
	for path := range strings.FieldsSeq(runCommand(t, cmd)) {
		if path = strings.TrimPrefix(path, modulePath+"/"); path == modulePath {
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
	at, err := filepath.Abs(repositoryRoot)
	if err != nil {
		t.Fatal(err)
	}
	sums, err := os.ReadFile(filepath.Join(repositoryRoot, "go.sum"))
	if err != nil {
		t.Fatal(err)
	}
	p := program{t, t.TempDir()}
	p.writeFile("go.mod", "module example.org/program\n\n"+readGoDirective(t)+"\n\nrequire "+modulePath+" v0.0.0\n\nreplace "+modulePath+" => "+at+"\n")
	p.writeFile("go.sum", string(sums))
	p.writeFile("main.go", fmt.Sprintf("package main\n\nimport _ %q\n\nfunc main() {}\n", strings.TrimSuffix(modulePath+"/"+path, "/.")))
	return p
}

// readGoDirective returns the line with the Go version in the go.mod of this module.
func readGoDirective(t *testing.T) string {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(repositoryRoot, "go.mod"))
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

func (p program) writeFile(name, text string) {
	p.t.Helper()
	if err := os.WriteFile(filepath.Join(p.dir, name), []byte(text), 0o600); err != nil {
		p.t.Fatal(err)
	}
}

// goCommand returns a go command that runs in the program's module. It selects the versions of the
// dependencies as for a service. The modules in the local cache are sufficient.
func (p program) goCommand(args ...string) *exec.Cmd {
	cmd := exec.Command("go", args...)
	cmd.Dir = p.dir
	cmd.Env = append(os.Environ(), "GOFLAGS=-mod=mod", "GOWORK=off", "GOSUMDB=off")
	return cmd
}

// linkedModules returns the modules that the program links, sorted, without the program's own module.
func (p program) linkedModules() []string {
	p.t.Helper()
	out := runCommand(p.t, p.goCommand("list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", "."))
	all := strings.Fields(out)
	slices.Sort(all)
	return slices.Compact(all)
}

// binarySize returns the size of the program in bytes, without debug information.
func (p program) binarySize() int64 {
	p.t.Helper()
	runCommand(p.t, p.goCommand("build", "-ldflags=-s -w", "-o", "program", "."))
	info, err := os.Stat(filepath.Join(p.dir, "program"))
	if err != nil {
		p.t.Fatal(err)
	}
	return info.Size()
}

func runCommand(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", cmd, err, stderr.String())
	}
	return string(out)
}

// moduleListPath returns the path of the file with the modules that a package may link.
func moduleListPath(path string) string {
	if path == "." {
		path = "bluegreen"
	}
	return filepath.Join("testdata", strings.ReplaceAll(path, "/", "_")+".txt")
}

func readModuleList(t *testing.T, path string) []string {
	t.Helper()
	raw, err := os.ReadFile(moduleListPath(path))
	if errors.Is(err, fs.ErrNotExist) {
		t.Fatalf("package %s has no list; see what it links: go test ./weight -update (in tools)", path)
	}
	if err != nil {
		t.Fatal(err)
	}
	return strings.Fields(string(raw))
}

func writeModuleList(t *testing.T, path string, modules []string) {
	t.Helper()
	if err := os.WriteFile(moduleListPath(path), []byte(strings.Join(modules, "\n")+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
}

// diffModules returns the modules that are linked but not in the list, and the reverse.
func diffModules(got, want []string) (problems []string) {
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

// findOrphanedLists returns the lists without a package.
func findOrphanedLists(t *testing.T, packages []string) (problems []string) {
	t.Helper()
	files, err := filepath.Glob(moduleListPath("*"))
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range files {
		if !slices.ContainsFunc(packages, func(p string) bool { return moduleListPath(p) == f }) {
			problems = append(problems, f+" belongs to no public package")
		}
	}
	return problems
}

func TestDiffModules(t *testing.T) {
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
		if got := diffModules(tt.got, tt.want); len(got) != tt.problems {
			t.Errorf("differences(%q, %q) = %q, want %d", tt.got, tt.want, got, tt.problems)
		}
	}
}

func TestFindOrphanedLists(t *testing.T) {
	if got := findOrphanedLists(t, nil); len(got) == 0 {
		t.Error("no strays found although no package is known")
	}
}
