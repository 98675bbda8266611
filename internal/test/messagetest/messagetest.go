// Package messagetest finds the declarations of messages in the sources of all modules. Programs have no list of them,
// because services would pay for it when they start. The package also checks the Chinese text of a message.
package messagetest

import (
	"bytes"
	"cmp"
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"go/types"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Declared returns the formats of all calls of [message.Declare] and [message.DeclareError] outside of tests, sorted by
// code. A code appears once for each English text that it has.
func Declared(t testing.TB) []message.Format {
	t.Helper()
	s, err := loadSources()
	if err != nil {
		t.Fatal(err)
	}
	var all []message.Format
	for _, file := range s.files {
		for node := range ast.Preorder(file) {
			f, isDeclaration, err := s.readDeclaration(file, node)
			if err != nil {
				t.Fatal(err)
			}
			if isDeclaration {
				all = append(all, f)
			}
		}
	}
	slices.SortFunc(all, func(a, b message.Format) int {
		return cmp.Or(cmp.Compare(a.Code, b.Code), cmp.Compare(a.English, b.English))
	})
	return slices.Compact(all)
}

// sources has the files that use package message, and the packages of the repository by name.
type sources struct {
	positions  *token.FileSet
	files      []*ast.File
	pathsByDir map[string][]string // by the last element of the folder
}

var loadSources = sync.OnceValues(func() (*sources, error) {
	root, err := findRoot()
	if err != nil {
		return nil, err
	}
	s := &sources{positions: token.NewFileSet(), pathsByDir: map[string][]string{}}
	return s, filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && path != root && (entry.Name() == "testdata" || strings.HasPrefix(entry.Name(), ".")):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}
		return s.add(path)
	})
})

// findRoot returns the folder of the main module, which contains the working directory.
func findRoot() (string, error) {
	dir, err := os.Getwd()
	for err == nil {
		if _, missing := os.Stat(filepath.Join(dir, "internal", "message")); missing == nil {
			return dir, nil
		}
		if dir == filepath.Dir(dir) {
			err = fmt.Errorf("the working directory is outside of the repository: %w", fs.ErrNotExist)
		}
		dir = filepath.Dir(dir)
	}
	return "", err
}

func (s *sources) add(path string) error {
	dir := filepath.Base(filepath.Dir(path))
	s.pathsByDir[dir] = append(s.pathsByDir[dir], path)
	text, err := os.ReadFile(path)
	if err != nil || !bytes.Contains(text, []byte("Declare")) && !bytes.Contains(text, []byte(".New")) {
		return err
	}
	file, err := parser.ParseFile(s.positions, path, text, parser.SkipObjectResolution)
	s.files = append(s.files, file)
	return err
}

// readDeclaration returns the format that a node declares.
func (s *sources) readDeclaration(file *ast.File, node ast.Node) (f message.Format, isDeclaration bool, err error) {
	call, isCall := node.(*ast.CallExpr)
	if !isCall || len(call.Args) != 2 {
		return f, false, nil
	}
	name := types.ExprString(call.Fun)
	if file.Name.Name == "message" {
		name = "message." + name
	}
	if name != "message.Declare" && name != "message.DeclareError" {
		return f, false, nil
	}
	code, hasCode := s.evaluate(file.Name.Name, call.Args[0])
	english, hasEnglish := s.evaluate(file.Name.Name, call.Args[1])
	if !hasCode || !hasEnglish {
		return f, false, fmt.Errorf("%s: the code and the text must be constants", s.positions.Position(call.Pos()))
	}
	if name == "message.DeclareError" {
		english = strings.ReplaceAll(english, "%", "%%")
	}
	return message.Format{Code: code, English: english}, true, nil
}

// evaluate returns the value of a constant string in a package.
func (s *sources) evaluate(pkg string, expr ast.Expr) (value string, ok bool) {
	switch expr := expr.(type) {
	case *ast.BasicLit:
		value, err := strconv.Unquote(expr.Value)
		return value, err == nil
	case *ast.BinaryExpr:
		left, hasLeft := s.evaluate(pkg, expr.X)
		right, hasRight := s.evaluate(pkg, expr.Y)
		return left + right, hasLeft && hasRight
	case *ast.SelectorExpr:
		return s.evaluate(types.ExprString(expr.X), expr.Sel)
	case *ast.Ident:
		return s.evaluate(pkg, s.findConstant(pkg, expr.Name))
	}
	return "", false
}

// findConstant returns the expression that defines a constant, or nil.
func (s *sources) findConstant(pkg, name string) ast.Expr {
	for _, path := range s.pathsByDir[pkg] {
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return nil
		}
		if value := findValues(file, token.CONST)[name]; value != nil {
			return value
		}
	}
	return nil
}

// findValues returns the expressions of the constants or the variables at the top level of a file, by name.
func findValues(file *ast.File, kind token.Token) map[string]ast.Expr {
	values := map[string]ast.Expr{}
	for _, decl := range file.Decls {
		if decl, isGeneral := decl.(*ast.GenDecl); isGeneral && decl.Tok == kind {
			for _, spec := range decl.Specs {
				for i, value := range spec.(*ast.ValueSpec).Values {
					values[spec.(*ast.ValueSpec).Names[i].Name] = value
				}
			}
		}
	}
	return values
}
