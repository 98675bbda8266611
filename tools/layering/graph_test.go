package layering

import (
	"bytes"
	"encoding/json"
	"errors"
	"io"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

const modulePath = "github.com/bluegreen-go/bluegreen"

// pkg is one package of the module with the packages that it links. Test files are not included,
// because tests may use any package.
type pkg struct {
	path    string   // import path below the module: "sdk/nacos"
	imports []string // imports in its own source
	deps    []string // all dependencies, including transitive ones
}

// loadImportGraph returns the packages of the module. For a package that does not compile, it contains the
// available data.
func loadImportGraph(t *testing.T) []pkg {
	t.Helper()
	cmd := exec.Command("go", "list", "-e", "-json=ImportPath,Imports,Deps", "./...")
	cmd.Dir = "../.."
	var stderr bytes.Buffer
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("go list: %v\n%s", err, stderr.String())
	}
	var pkgs []pkg
	for dec := json.NewDecoder(bytes.NewReader(out)); ; {
		var p struct {
			ImportPath    string
			Imports, Deps []string
		}
		err := dec.Decode(&p)
		if errors.Is(err, io.EOF) {
			return pkgs
		}
		if err != nil {
			t.Fatalf("go list: %v", err)
		}
		pkgs = append(pkgs, pkg{trimModulePath(p.ImportPath), trimModulePaths(p.Imports), trimModulePaths(p.Deps)})
	}
}

// trimModulePath removes the module's path from an import path. It returns "/sdk" for a package of this
// module and "/" for the module's root package. Import paths of other modules never begin with a
// slash.
func trimModulePath(path string) string {
	if path == modulePath {
		return "/"
	}
	if rest, ok := strings.CutPrefix(path, modulePath+"/"); ok {
		return "/" + rest
	}
	return path
}

func trimModulePaths(paths []string) []string {
	out := make([]string, len(paths))
	for i, p := range paths {
		out[i] = trimModulePath(p)
	}
	return out
}

// isUnderAnyRoot reports whether path is one of the roots or below one. A root that ends in $ matches only
// the package itself.
func isUnderAnyRoot(path string, roots []string) bool {
	return slices.ContainsFunc(roots, func(root string) bool {
		return path == strings.TrimSuffix(root, "$") || strings.HasPrefix(path, root+"/")
	})
}
