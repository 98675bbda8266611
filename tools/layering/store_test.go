package layering

import (
	"slices"
	"strings"
	"testing"
)

const storeInternalPrefix = "/control/store/internal/"

// storeLayers lists the parts of control/store from the bottom to the top. A part may import only
// parts of lower layers.
var storeLayers = [][]string{
	{"model"},
	{"transition", "settings"},
	{"hooks"},
	{"storage"},
	{"operation", "lists", "backup"},
	{"drain", "processes", "edit", "lanes", "configs"},
	{"precondition", "deployment", "inspect"},
	{"release"},
}

// storeLayerOf returns the layer of a part, or -1 if the package is not a listed part.
func storeLayerOf(path string) int {
	return slices.IndexFunc(storeLayers, func(parts []string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return path == storeInternalPrefix+part })
	})
}

// sameOrHigherLayerImports returns the parts that p imports and that are not in a lower layer.
func sameOrHigherLayerImports(p pkg) []string {
	return slices.DeleteFunc(slices.Clone(p.imports), func(path string) bool { return storeLayerOf(path) < storeLayerOf(p.path) })
}

func TestStorePartsImportOnlyLowerLayers(t *testing.T) {
	found := 0
	for _, p := range loadImportGraph(t) {
		switch {
		case !strings.HasPrefix(p.path, storeInternalPrefix):
		case storeLayerOf(p.path) < 0:
			t.Errorf("%s has no layer: add it to storeLayers and to ARCHITECTURE.md", p.path)
		default:
			found++
			for _, path := range sameOrHigherLayerImports(p) {
				t.Errorf("%s imports %s, which is not in a lower layer", p.path, path)
			}
		}
	}
	if want := len(slices.Concat(storeLayers...)); found != want {
		t.Errorf("got %d parts, want the %d of storeLayers", found, want)
	}
}

func TestStoreLayersRefuseImportsSidewaysAndUpwards(t *testing.T) {
	p := pkg{path: storeInternalPrefix + "drain", imports: []string{"/sdk", storeInternalPrefix + "operation", storeInternalPrefix + "edit", storeInternalPrefix + "release"}}
	if got, want := sameOrHigherLayerImports(p), p.imports[2:]; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
