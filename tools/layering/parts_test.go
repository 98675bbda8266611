package layering

import (
	"slices"
	"strings"
	"testing"
)

// layers lists the packages of a part of the engine from the bottom to the top. Each may import only those of lower layers.
type layers struct {
	prefix string
	parts  [][]string
}

var verdictLayers = layers{"/internal/control/verdict/", [][]string{
	{"stats", "promquery"},
	{"aggregate", "finding", "cause"},
	{"reference", "baseline", "retest"},
	{"compare", "measure"},
	{"explain"},
	{"decide"},
}}

var runnerLayers = layers{"/internal/control/release/", [][]string{
	{"record", "clock"},
	{"lease", "queue"},
	{"recordstore"},
	{"gates", "announce"},
	{"checks"},
	{"observe"},
	{"steps"},
}}

// privateParts lists, for each part of the engine, the packages that no other part may import.
var privateParts = map[string][]string{
	"verdict": {"aggregate", "reference", "explain", "decide"},
	"release": {"clock", "announce", "checks"},
	"store":   {"recovery"},
	"panel":   {"access", "actions", "alerts", "i18n", "live", "manual", "pages", "render"},
}

func TestPrivatePackagesStayInTheirPart(t *testing.T) {
	graph := loadImportGraph(t)
	for part, names := range privateParts {
		for _, name := range names {
			private := engine(part + "/" + name)[0]
			if !slices.ContainsFunc(graph, func(p pkg) bool { return p.path == private }) {
				t.Errorf("there is no package %s", private)
			}
			for _, p := range graph {
				if slices.Contains(p.imports, private) && !isUnderAnyRoot(p.path, append(engine(part), "/internal/test")) {
					t.Errorf("%s imports %s, which is private to %s", p.path, private, part)
				}
			}
		}
	}
}

// layerOf returns the layer of a part, or -1 if the package is not a listed part.
func (l layers) layerOf(path string) int {
	return slices.IndexFunc(l.parts, func(parts []string) bool {
		return slices.ContainsFunc(parts, func(part string) bool { return path == l.prefix+part })
	})
}

// sameOrHigherImports returns the parts that p imports and that are not in a lower layer.
func (l layers) sameOrHigherImports(p pkg) []string {
	return slices.DeleteFunc(slices.Clone(p.imports), func(path string) bool { return l.layerOf(path) < l.layerOf(p.path) })
}

func TestPartsImportOnlyLowerLayers(t *testing.T) {
	graph := loadImportGraph(t)
	for _, l := range []layers{verdictLayers, runnerLayers} {
		found := 0
		for _, p := range graph {
			if !strings.HasPrefix(p.path, l.prefix) {
				continue
			}
			if l.layerOf(p.path) < 0 {
				t.Errorf("%s has no layer: add it here and to %sREADME.md", p.path, l.prefix[1:])
				continue
			}
			found++
			for _, path := range l.sameOrHigherImports(p) {
				t.Errorf("%s imports %s, which is not in a lower layer", p.path, path)
			}
		}
		if want := len(slices.Concat(l.parts...)); found != want {
			t.Errorf("%s: got %d parts, want %d", l.prefix, found, want)
		}
	}
}

func TestLayersRefuseImportsSidewaysAndUpwards(t *testing.T) {
	prefix := runnerLayers.prefix
	p := pkg{path: prefix + "gates", imports: []string{"/sdk", prefix + "record", prefix + "announce", prefix + "steps"}}
	if got, want := runnerLayers.sameOrHigherImports(p), p.imports[2:]; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// All I/O of the runner needs a context.
func TestRecordAndChecksDoNoIO(t *testing.T) {
	for _, p := range loadImportGraph(t) {
		if p.path != runnerLayers.prefix+"record" && p.path != runnerLayers.prefix+"checks" {
			continue
		}
		for _, path := range p.imports {
			if isUnderAnyRoot(path, []string{"context", "os", "net", "log", "sync"}) {
				t.Errorf("%s imports %s; read in package observe, and write in package steps", p.path, path)
			}
		}
	}
}
