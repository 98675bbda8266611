package layering

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// realClockCommentPrefix begins the comment that allows a sleep on the real clock, on its line or the line
// above. It is for real servers and processes, such as an outage that must last for some time.
const realClockCommentPrefix = "// real clock: "

// TestTestsDoNotSleep finds tests that sleep on the real clock, directly or through a helper in their
// package. A test that calls synctest.Test or memnet.Test may sleep, because that advances its fake time.
func TestTestsDoNotSleep(t *testing.T) {
	fset := token.NewFileSet()
	for _, files := range parseTestPackages(t, fset) {
		for pos, test := range findRealSleeps(fset, files) {
			t.Errorf("%s: %s sleeps on the real clock: use testing/synctest or internal/test/eventually; if a real server needs the time, say why after %q",
				formatPosition(fset, pos), test, realClockCommentPrefix)
		}
	}
}

const repositoryRoot = "../.."

func formatPosition(fset *token.FileSet, pos token.Pos) string {
	p := fset.Position(pos)
	return fmt.Sprintf("%s:%d", strings.TrimPrefix(filepath.ToSlash(p.Filename), repositoryRoot+"/"), p.Line)
}

// parseTestPackages returns the test files of all modules, by package.
func parseTestPackages(t *testing.T, fset *token.FileSet) map[testPackage][]*ast.File {
	packages := map[testPackage][]*ast.File{}
	err := filepath.WalkDir(repositoryRoot, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && path != repositoryRoot && strings.HasPrefix(d.Name(), ".") {
			return fs.SkipDir
		}
		if !strings.HasSuffix(path, "_test.go") {
			return nil
		}
		file, err := parser.ParseFile(fset, path, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		key := testPackage{filepath.Dir(path), file.Name.Name}
		packages[key] = append(packages[key], file)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return packages
}

type testPackage struct{ dir, name string }

// declaration is a function, type or variable at the top level of a test file.
type declaration struct {
	isTest         bool
	usesFakeTime   bool
	isMarked       bool // it calls tier.Processes
	isSlow         bool // it uses one of slowSelectors, builds a program, or has an allowed sleep
	sleepPositions []token.Pos
	usedObjects    []types.Object
}

// findRealSleeps returns each sleep that a test without fake time can reach, with the name of that
// test. The files are those of one package.
func findRealSleeps(fset *token.FileSet, files []*ast.File) map[token.Pos]string {
	declarations := readDeclarations(fset, files)
	found := map[token.Pos]string{}
	for object, d := range declarations {
		if !d.isTest {
			continue
		}
		reached := reachableDeclarations(d, declarations)
		if slices.ContainsFunc(reached, func(d *declaration) bool { return d.usesFakeTime }) {
			continue
		}
		for _, helper := range reached {
			for _, pos := range helper.sleepPositions {
				found[pos] = max(found[pos], object.Name())
			}
		}
	}
	return found
}

// reachableDeclarations returns start and all declarations that it uses, directly or indirectly.
func reachableDeclarations(start *declaration, all map[types.Object]*declaration) []*declaration {
	reached := []*declaration{start}
	for i := 0; i < len(reached); i++ {
		for _, object := range reached[i].usedObjects {
			if d := all[object]; d != nil && !slices.Contains(reached, d) {
				reached = append(reached, d)
			}
		}
	}
	return reached
}

// readDeclarations resolves the names that the files declare themselves. It loads no imports and
// ignores the resulting type errors.
func readDeclarations(fset *token.FileSet, files []*ast.File) map[types.Object]*declaration {
	info := &types.Info{Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}}
	_, _ = (&types.Config{Error: func(error) {}}).Check("p", fset, files, info)
	all := map[types.Object]*declaration{}
	for _, file := range files {
		allowed := linesWithAllowedSleep(fset, file)
		add := func(name *ast.Ident, node ast.Node) *declaration {
			d := readDeclaration(node, info)
			isAllowed := func(pos token.Pos) bool { return allowed[fset.Position(pos).Line] }
			d.isSlow = d.isSlow || slices.ContainsFunc(d.sleepPositions, isAllowed)
			d.sleepPositions = slices.DeleteFunc(d.sleepPositions, isAllowed)
			all[info.Defs[name]] = d
			return d
		}
		ast.Inspect(file, func(n ast.Node) bool {
			switch n := n.(type) {
			case *ast.FuncDecl:
				add(n.Name, n).isTest = n.Recv == nil && slices.ContainsFunc([]string{"Test", "Fuzz", "Example"},
					func(prefix string) bool { return strings.HasPrefix(n.Name.Name, prefix) })
			case *ast.TypeSpec:
				add(n.Name, n)
			case *ast.ValueSpec:
				for _, name := range n.Names {
					add(name, n)
				}
			default:
				return true
			}
			return false
		})
	}
	addExportedMethods(all)
	return all
}

// addExportedMethods makes each type use its exported methods: the code under test calls those
// through an interface.
func addExportedMethods(all map[types.Object]*declaration) {
	for object, d := range all {
		if name, ok := object.(*types.TypeName); ok {
			if named, ok := name.Type().(*types.Named); ok {
				for method := range named.Methods() {
					if method.Exported() {
						d.usedObjects = append(d.usedObjects, method)
					}
				}
			}
		}
	}
}

// linesWithAllowedSleep returns the numbers of the lines on which a comment allows a sleep.
func linesWithAllowedSleep(fset *token.FileSet, file *ast.File) map[int]bool {
	allowed := map[int]bool{}
	for _, group := range file.Comments {
		if strings.HasPrefix(group.List[0].Text, realClockCommentPrefix) {
			last := fset.Position(group.End()).Line
			allowed[last], allowed[last+1] = true, true
		}
	}
	return allowed
}

func readDeclaration(node ast.Node, info *types.Info) *declaration {
	d := &declaration{}
	deadlines := map[ast.Expr]bool{} // the cases of a select that also waits for something else
	ast.Inspect(node, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.Ident:
			d.usedObjects = append(d.usedObjects, info.Uses[n])
		case *ast.CallExpr:
			d.isSlow = d.isSlow || runsUncachedProgram(n)
		case *ast.SelectStmt:
			for _, clause := range n.Body.List {
				if receive, ok := clause.(*ast.CommClause).Comm.(*ast.ExprStmt); ok && len(n.Body.List) > 1 {
					deadlines[receive.X] = true
				}
			}
		case *ast.UnaryExpr:
			if call, ok := n.X.(*ast.CallExpr); ok && n.Op == token.ARROW && isSelector(call.Fun, "time", "After") && !deadlines[n] {
				d.sleepPositions = append(d.sleepPositions, n.Pos())
			}
		case *ast.SelectorExpr:
			d.usesFakeTime = d.usesFakeTime || isSelector(n, "synctest", "Test") || isSelector(n, "memnet", "Test") || isSelector(n, "world", "RunStored")
			d.isMarked = d.isMarked || isSelector(n, "tier", "Processes")
			d.isSlow = d.isSlow || slices.Contains(slowSelectors, types.ExprString(n))
			if isSelector(n, "time", "Sleep") {
				d.sleepPositions = append(d.sleepPositions, n.Pos())
			}
		}
		return true
	})
	return d
}

func isSelector(e ast.Expr, pkg, name string) bool {
	s, ok := e.(*ast.SelectorExpr)
	if !ok {
		return false
	}
	x, ok := s.X.(*ast.Ident)
	return ok && x.Name == pkg && s.Sel.Name == name
}

func TestFindRealSleeps(t *testing.T) {
	const inFakeTime = "func TestFake(t *testing.T) { synctest.Test(t, func(*testing.T) { wait() }) }\nfunc wait() { time.Sleep(1) }\n"
	tests := []struct {
		name, source string
		want         int
	}{
		{"Sleep", "func TestA() { time.Sleep(1) }", 1},
		{"After", "func TestA() { <-time.After(1) }", 1},
		{"After in a loop header", "func TestA() { for ; ; <-time.After(1) {} }", 1},
		{"After as the only case", "func TestA() { select { case <-time.After(1): } }", 1},
		{"After as a deadline", "func TestA(c chan int) { select { case <-c: case <-time.After(1): } }", 0},
		{"another clock", "func TestA() { clock.Sleep(1) }", 0},
		{"fake time", inFakeTime, 0},
		{"fake time through a helper", "func TestA() { run(func() { time.Sleep(1) }) }\nfunc run(f func()) { synctest.Test(nil, f) }", 0},
		{"next to a test in fake time", inFakeTime + "func TestA() { time.Sleep(1) }", 1},
		{"helper of both kinds of tests", inFakeTime + "func TestA() { wait() }", 1},
		{"method", "type s struct{}\nfunc (s) wait() { time.Sleep(1) }\nfunc TestA() { s{}.wait() }", 1},
		{"method behind an interface", "type s struct{}\nfunc (s) Read() { time.Sleep(1) }\nfunc TestA() { io.ReadAll(s{}) }", 1},
		{"with a reason", "func TestA() {\ntime.Sleep(1) " + realClockCommentPrefix + "the outage\n\ntime.Sleep(1)\n}", 1},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			fset := token.NewFileSet()
			source := "package p\nimport (\"io\"; \"testing\"; \"testing/synctest\"; \"time\")\n" + tt.source
			file, err := parser.ParseFile(fset, "p_test.go", source, parser.ParseComments)
			if err != nil {
				t.Fatal(err)
			}
			if got := len(findRealSleeps(fset, []*ast.File{file})); got != tt.want {
				t.Errorf("got %d sleeps, want %d", got, tt.want)
			}
		})
	}
}
