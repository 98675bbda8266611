package layering

import (
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"testing"
)

// slowSelectors start processes. A test that asks testing.Short needs the mark too, or no target would run all of it.
var slowSelectors = []string{"dubbotest.Start", "dubbotest.Spawn", "regsuite.Run", "testing.Short"}

// uncachedProgram matches the arguments that build a program, or run a script by its relative path.
var uncachedProgram = regexp.MustCompile(`^exec\.Command(Context)?\((.*, )?("go", "(build|install|run|test)"|"\.\.?/)`)

// runsUncachedProgram reports whether a call depends on files that the result cache of go test does not see.
func runsUncachedProgram(call *ast.CallExpr) bool {
	return uncachedProgram.MatchString(types.ExprString(call))
}

// TestSlowTestsAreMarked keeps fleets of processes out of `make test`, and checks that `make processes`
// finds each test that `make test` skips.
func TestSlowTestsAreMarked(t *testing.T) {
	fset := token.NewFileSet()
	for p, files := range parseTestPackages(t, fset) {
		if !isInRootModule(p.dir) {
			continue
		}
		for pos, problem := range findWrongMarks(fset, files) {
			t.Errorf("%s: %s", formatPosition(fset, pos), problem)
		}
	}
}

func isInRootModule(dir string) bool {
	for ; dir != filepath.FromSlash(repositoryRoot); dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return false
		}
	}
	return true
}

// findWrongMarks returns the problems of the files of one package.
func findWrongMarks(fset *token.FileSet, files []*ast.File) map[token.Pos]string {
	declarations := readDeclarations(fset, files)
	isSlow := func(d *declaration) bool { return d.isSlow }
	problems := map[token.Pos]string{}
	for object, d := range declarations {
		needsMark := d.isTest && slices.ContainsFunc(reachableDeclarations(d, declarations), isSlow)
		switch {
		case d.isMarked && !d.isTest:
			problems[object.Pos()] = object.Name() + " calls tier.Processes, where `make processes` does not find it: move the call into each test"
		case needsMark && !d.isMarked:
			problems[object.Pos()] = object.Name() + " starts processes or waits on the real clock: begin it with tier.Processes(t)"
		}
	}
	return problems
}

func TestFindWrongMarks(t *testing.T) {
	const helper = "func start() { dubbotest.Start() }\n"
	for source, want := range map[string]int{
		`func TestA() { exec.Command("go", "build", ".") }`:       1,
		`func TestA() { exec.CommandContext(ctx, "../" + name) }`: 1,
		`func TestA() { exec.Command("go", "list", ".") }`:        0,
		"func TestA() {}":                                                  0,
		helper + "func TestA() { start() }":                                1,
		helper + "func TestA() { tier.Processes(t); start() }":             0,
		"func mark() { tier.Processes(t) }\nfunc TestA() { mark() }":       1,
		"func TestA() { time.Sleep(1) } " + realClockCommentPrefix + "why": 1,
	} {
		fset := token.NewFileSet()
		file, err := parser.ParseFile(fset, "p_test.go", "package p\n"+source, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		if got := findWrongMarks(fset, []*ast.File{file}); len(got) != want {
			t.Errorf("%s: got %v, want %d problems", source, got, want)
		}
	}
}
