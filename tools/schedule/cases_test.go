package schedule

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// testCase is a test, a fuzz target or an example with an output.
type testCase struct {
	module, folder, name string
	conditions           []condition
	countsAllocations    bool
}

// condition stands for a call of Skip. Any one of its switches lets the test run.
type condition struct {
	switches      []string
	isMeasurement bool // the reason of the Skip says so
}

var (
	variable = regexp.MustCompile(`^"BLUEGREEN_[A-Z_]+"$`)
	buildTag = regexp.MustCompile(`^//go:build (race|rivals)$`)
	// A test does not need these variables: each selects another server, turns a Skip into a failure, or is set by the test.
	optionalVariable = regexp.MustCompile(`^BLUEGREEN_(REQUIRE_.*|NACOS|NACOS_LOGIN|ROCKETMQ|SERVERS|LOOPBACK_INSIDE|TEST_.*)$`)
)

// declaration is a function, or the value of a constant or a variable.
type declaration struct {
	node   ast.Node
	folder string
	file   *ast.File
}

// source has the top-level declarations of the repository, by folder and name.
type source map[[2]string]declaration

// readTestCases returns all tests in a tree of files.
func readTestCases(t *testing.T, files fs.FS) (cases []testCase) {
	t.Helper()
	s, tests := source{}, []declaration{}
	must(t, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && entry.IsDir() && slices.Contains([]string{".git", "bin", "testdata"}, entry.Name()) {
			return fs.SkipDir
		}
		if err != nil || !strings.HasSuffix(name, ".go") {
			return err
		}
		text, err := fs.ReadFile(files, name)
		must(t, err)
		file, err := parser.ParseFile(token.NewFileSet(), name, text, parser.ParseComments|parser.SkipObjectResolution)
		must(t, err)
		tests = append(tests, s.addFile(name, file)...)
		return nil
	}))
	for _, d := range tests {
		c := testCase{module: moduleOf(d.folder), folder: d.folder, name: d.node.(*ast.FuncDecl).Name.Name}
		s.inspectFunction(d, &c, map[ast.Node]bool{})
		if len(d.file.Comments) > 0 {
			if m := buildTag.FindStringSubmatch(d.file.Comments[0].List[0].Text); m != nil {
				c.conditions = append(c.conditions, map[string]condition{"race": {switches: []string{"-race"}}, "rivals": {[]string{"-tags"}, true}}[m[1]])
			}
		}
		cases = append(cases, c)
	}
	return cases
}

func repository() fs.FS { return os.DirFS(repositoryRoot) }

var testName = regexp.MustCompile(`^(Test|Fuzz|Example)`)

func (s source) addFile(name string, file *ast.File) (tests []declaration) {
	folder := path.Dir(name)
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.FuncDecl:
			if n.Recv != nil || n.Body == nil {
				return false
			}
			s[[2]string{folder, n.Name.Name}] = declaration{n, folder, file}
			if strings.HasSuffix(name, "_test.go") && testName.MatchString(n.Name.Name) && n.Name.Name != "TestMain" {
				tests = append(tests, declaration{n, folder, file})
			}
			return false
		case *ast.ValueSpec:
			for i, value := range n.Values {
				s[[2]string{folder, n.Names[i].Name}] = declaration{value, folder, file}
			}
			return false
		}
		return true
	})
	return tests
}

// lookUp returns the declaration that a name in another declaration refers to.
func (s source) lookUp(from declaration, n ast.Node) (declaration, bool) {
	folder, name := from.folder, nameOf(n)
	if qualifier, rest, isQualified := strings.Cut(name, "."); isQualified {
		i := slices.IndexFunc(from.file.Imports, func(i *ast.ImportSpec) bool { return strings.HasSuffix(i.Path.Value, "/"+qualifier+`"`) })
		if i < 0 {
			return declaration{}, false
		}
		folder, name = strings.TrimPrefix(strings.Trim(from.file.Imports[i].Path.Value, `"`), modulePath+"/"), rest
	}
	d, isFound := s[[2]string{folder, name}]
	return d, isFound
}

// nameOf returns an identifier with its qualifier, and "" for other nodes.
func nameOf(n ast.Node) string {
	switch n := n.(type) {
	case *ast.Ident:
		return n.Name
	case *ast.SelectorExpr:
		return nameOf(n.X) + "." + n.Sel.Name
	}
	return ""
}

// inspectFunction adds the conditions of a function, and of the functions to which it passes t.
func (s source) inspectFunction(d declaration, c *testCase, seen map[ast.Node]bool) {
	seen[d.node] = true
	ast.PreorderStack(d.node, nil, func(n ast.Node, parents []ast.Node) bool {
		call, isCall := n.(*ast.CallExpr)
		if !isCall {
			return true
		}
		name := nameOf(call.Fun)
		c.countsAllocations = c.countsAllocations || name == "testing.AllocsPerRun"
		if strings.HasSuffix(name, "t.Skip") || strings.HasSuffix(name, "t.Skipf") {
			if switches := s.switchesAround(d, parents); len(switches) > 0 {
				c.conditions = append(c.conditions, condition{switches, containsText(call, "measure")})
			}
		}
		if callee, isKnown := s.lookUp(d, call.Fun); isKnown && !seen[callee.node] && len(call.Args) > 0 && nameOf(call.Args[0]) == "t" {
			s.inspectFunction(callee, c, seen)
		}
		return true
	})
}

func containsText(n ast.Node, text string) bool {
	for n := range ast.Preorder(n) {
		if literal, isLiteral := n.(*ast.BasicLit); isLiteral && strings.Contains(literal.Value, text) {
			return true
		}
	}
	return false
}

// switchesAround returns the switches in the nearest condition. Without one, the Skip depends only on the machine.
func (s source) switchesAround(d declaration, parents []ast.Node) []string {
	for _, parent := range slices.Backward(parents) {
		switch parent := parent.(type) {
		case *ast.IfStmt:
			return slices.Concat(s.switchesIn(d, parent.Init), s.switchesIn(d, parent.Cond))
		case *ast.SwitchStmt:
			return slices.Concat(s.switchesIn(d, parent.Init), s.switchesIn(d, parent.Tag))
		}
	}
	return nil
}

// switchesIn returns the variables and flags that a node reads. It follows names to their values, to the single
// values that the function assigns to them, and into short functions.
func (s source) switchesIn(d declaration, node ast.Node) (switches []string) {
	seen := map[string]bool{}
	var visit func(d declaration, node ast.Node)
	visit = func(d declaration, node ast.Node) {
		if node == nil {
			return
		}
		ast.Inspect(node, func(n ast.Node) bool {
			if name := switchOf(n); name != "" && !optionalVariable.MatchString(name) {
				switches = append(switches, name)
			}
			name := nameOf(n)
			if name == "" || seen[d.folder+name] {
				return name == ""
			}
			seen[d.folder+name] = true
			if target, isKnown := s.lookUp(d, n); isKnown {
				if function, isFunction := target.node.(*ast.FuncDecl); !isFunction || len(function.Body.List) <= 2 {
					visit(target, target.node)
				}
			}
			for n := range ast.Preorder(d.node) {
				if a, isAssignment := n.(*ast.AssignStmt); isAssignment && len(a.Lhs) == 1 && nameOf(a.Lhs[0]) == name && name != "err" {
					visit(d, a.Rhs[0])
				}
			}
			return false
		})
	}
	visit(d, node)
	return switches
}

// switchOf returns the switch that a node names, or "".
func switchOf(n ast.Node) string {
	switch n := n.(type) {
	case *ast.BasicLit:
		return strings.Trim(variable.FindString(n.Value), `"`)
	case *ast.CallExpr:
		if name := nameOf(n.Fun); name == "testing.Short" {
			return longForm
		} else if strings.HasPrefix(name, "flag.") && len(n.Args) == 3 {
			if literal, isLiteral := n.Args[0].(*ast.BasicLit); isLiteral {
				return "-" + strings.Trim(literal.Value, `"`)
			}
		}
	}
	return ""
}
