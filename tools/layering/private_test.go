package layering

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// foldersWithPrivateAccess lists, for each library, the one folder that may use its private parts.
var foldersWithPrivateAccess = []string{
	"internal/nacos/private", "rpc/internal/private", "bggrpc/internal/private", "mq/rmq/internal/workaround", "internal/request/lostcontext/private",
}

// systemCallFile needs unsafe only to pass a pointer to the operating system.
const systemCallFile = "terminal_unix.go"

// findPrivateAccess returns the means by which a file can reach unexported parts of other packages.
func findPrivateAccess(file *ast.File) (found []string) {
	ast.Inspect(file, func(n ast.Node) bool {
		switch n := n.(type) {
		case *ast.ImportSpec:
			if n.Path.Value == `"unsafe"` { // go:linkname does not compile without this import
				found = append(found, "unsafe")
			}
		case *ast.SelectorExpr:
			if slices.Contains([]string{"NewAt", "UnsafeAddr", "UnsafePointer"}, n.Sel.Name) {
				found = append(found, "reflect's "+n.Sel.Name)
			}
		}
		return true
	})
	return found
}

func TestPrivatePartsOfLibrariesAreUsedOnlyInTheirFolders(t *testing.T) {
	const root = "../.."
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		name := strings.TrimPrefix(filepath.ToSlash(path), root+"/")
		switch {
		case err != nil:
			return err
		case d.IsDir() && path != root && (strings.HasPrefix(d.Name(), ".") || slices.Contains(foldersWithPrivateAccess, name)):
			return fs.SkipDir
		case !strings.HasSuffix(name, ".go") || d.Name() == systemCallFile:
			return nil
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		for _, means := range findPrivateAccess(file) {
			t.Errorf("%s uses %s: move that code to one of %v, and list it in docs/reference/process.md", name, means, foldersWithPrivateAccess)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}

func TestPrivateAccessIsDetected(t *testing.T) {
	for source, want := range map[string]int{
		`import _ "unsafe"`: 1,
		"var p = reflect.NewAt(f.Type(), f.Addr().UnsafePointer())": 2,
		"var p = reflect.DeepEqual(a, b)":                           0,
	} {
		file, err := parser.ParseFile(token.NewFileSet(), "p.go", "package p\n"+source, 0)
		if err != nil {
			t.Fatal(err)
		}
		if got := findPrivateAccess(file); len(got) != want {
			t.Errorf("%s: got %q, want %d findings", source, got, want)
		}
	}
}
