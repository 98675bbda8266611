// Command crossvet runs the checks of go vet for another operating system:
//
//	crossvet [-test] OS/ARCH PACKAGE...
//
// go vet would first compile all libraries for that system, which takes minutes. crossvet only checks their types.
// It analyses each package by itself, so it does not know the wrappers of Printf in other packages.
package main

import (
	"errors"
	"flag"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"os"
	"slices"
	"strings"

	"golang.org/x/tools/go/analysis"
	"golang.org/x/tools/go/analysis/checker"
	"golang.org/x/tools/go/analysis/suite/vet"
	"golang.org/x/tools/go/packages"
)

// analyzers lacks the checks that are newer than go vet 1.27.
var analyzers = slices.DeleteFunc(slices.Clone(vet.Suite), func(a *analysis.Analyzer) bool {
	return a.Name == "scannererr" || a.Name == "sqlrowserr"
})

func main() {
	withTests := flag.Bool("test", false, "also check the tests")
	flag.Parse()
	if flag.NArg() < 2 || !strings.Contains(flag.Arg(0), "/") {
		fmt.Fprintln(os.Stderr, "usage: crossvet [-test] OS/ARCH PACKAGE...")
		os.Exit(2)
	}
	if err := vetPackages(flag.Arg(0), *withTests, flag.Args()[1:]...); err != nil {
		fmt.Fprintf(os.Stderr, "crossvet for %s:\n%v\n", flag.Arg(0), err)
		os.Exit(1)
	}
}

// vetPackages returns the type errors of the packages and their imports, and the findings in the main module.
func vetPackages(platform string, withTests bool, patterns ...string) error {
	system, arch, _ := strings.Cut(platform, "/")
	roots, err := packages.Load(&packages.Config{
		Mode:  packages.NeedName | packages.NeedFiles | packages.NeedImports | packages.NeedDeps | packages.NeedModule,
		Env:   append(os.Environ(), "GOOS="+system, "GOARCH="+arch, "CGO_ENABLED=0"),
		Tests: withTests,
	}, patterns...)
	if err != nil {
		return err
	}
	if len(roots) == 0 {
		return fmt.Errorf("no package matches %q", patterns)
	}
	var problems []string
	files := token.NewFileSet()
	for p := range packages.Postorder(roots) {
		p.Fset, p.TypesSizes = files, types.SizesFor("gc", arch)
		found := checkTypes(p)
		if len(found) == 0 && p.TypesInfo != nil {
			found = analyze(*p)
		}
		problems = append(problems, found...)
		p.Syntax, p.TypesInfo = nil, nil // those of all packages would need gigabytes
	}
	if len(problems) == 0 {
		return nil
	}
	slices.Sort(problems) // a package with tests is checked twice
	return errors.New(strings.Join(slices.Compact(problems), "\n"))
}

// importer returns the imports of a package, whose types are checked already.
type importer map[string]*packages.Package

func (imports importer) Import(path string) (*types.Package, error) {
	if path == "unsafe" {
		return types.Unsafe, nil
	}
	if p := imports[path]; p != nil && p.Types != nil {
		return p.Types, nil
	}
	return nil, errors.New("the package was not loaded")
}

// checkTypes sets Syntax and Types of a package. In the main module, it also sets TypesInfo.
func checkTypes(p *packages.Package) (problems []string) {
	report := func(err error) { problems = append(problems, err.Error()) }
	for _, err := range p.Errors {
		report(err)
	}
	if p.PkgPath == "unsafe" || strings.HasSuffix(p.ID, ".test") { // the generated program of a test
		return problems
	}
	mode := parser.SkipObjectResolution
	if p.Module != nil && p.Module.Main {
		mode = parser.ParseComments
		p.TypesInfo = &types.Info{
			Types: map[ast.Expr]types.TypeAndValue{}, Instances: map[*ast.Ident]types.Instance{},
			Defs: map[*ast.Ident]types.Object{}, Uses: map[*ast.Ident]types.Object{}, Implicits: map[ast.Node]types.Object{},
			Selections: map[*ast.SelectorExpr]*types.Selection{}, Scopes: map[ast.Node]*types.Scope{}, FileVersions: map[*ast.File]string{},
		}
	}
	for _, name := range p.GoFiles {
		file, err := parser.ParseFile(p.Fset, name, nil, mode)
		if err != nil {
			report(err)
			continue
		}
		p.Syntax = append(p.Syntax, file)
	}
	isStandard := p.Module == nil
	config := types.Config{Importer: importer(p.Imports), Sizes: p.TypesSizes, Error: report, IgnoreFuncBodies: isStandard}
	if p.TypesInfo != nil {
		config.GoVersion = "go" + p.Module.GoVersion
	}
	p.Types, _ = config.Check(p.PkgPath, p.Fset, p.Syntax, p.TypesInfo) // report gets the errors
	return problems
}

// analyze returns the findings of go vet in one package.
func analyze(p packages.Package) (problems []string) {
	p.Imports = nil // the checker would need their syntax
	graph, err := checker.Analyze(analyzers, []*packages.Package{&p}, &checker.Options{Sequential: true})
	if err != nil {
		return []string{err.Error()}
	}
	for _, action := range graph.Roots {
		if action.Err != nil {
			problems = append(problems, fmt.Sprintf("%s: %v", action, action.Err))
		}
		for _, d := range action.Diagnostics {
			problems = append(problems, fmt.Sprintf("%s: %s (%s)", p.Fset.Position(d.Pos), d.Message, action.Analyzer.Name))
		}
	}
	return problems
}
