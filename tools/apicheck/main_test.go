package main

import (
	"errors"
	"go/types"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func loadModule(t *testing.T, public, internal string) map[string]*types.Package {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"go.mod": "module m\ngo 1.27\n", "m.go": "package m;" + public, "internal/i/i.go": "package i;" + internal} {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	return load(dir)
}

func TestCompareFollowsAliasesAndFindsBreakingChanges(t *testing.T) {
	t.Setenv("GOWORK", "off")
	const moved = `import "m/internal/i"; type T = i.T; func F(T) {}`
	old := loadModule(t, "type T struct{ A, Hidden int }; func F(T) {}; func Untaught() {}", "")
	for name, tt := range map[string]struct{ public, internal, want string }{
		"moved":             {moved, "type T struct{ A, B int }", ""},
		"moved and changed": {moved, "type T struct{ A string }", "m.T.A: removed or changed"},
		"not comparable":    {moved, "type T struct{ A int; b []int }", "m.T: no longer comparable"},
		"removed":           {"type T struct{ A int }", "", "m.F: removed"},
		"other parameter":   {"type T struct{ A int }; func F(*T) {}", "", "m.F: changed from func m.F(m.T) to func m.F(*m.T)"},
	} {
		if got := strings.Join(compare(old, loadModule(t, tt.public, tt.internal), parseList("m", "# a list of names\n. F\n. T.A\n")), "\n"); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}

func TestCompareLetsAnInternalTypeMove(t *testing.T) {
	t.Setenv("GOWORK", "off")
	old := loadModule(t, `import "m/internal/i"; func F(i.T) {}`, "type T int")
	for name, tt := range map[string]struct{ public, internal, want string }{
		"moved":        {"type T int; func F(T) {}", "", ""},
		"another type": {`import "m/internal/i"; func F(i.U) {}`, "type U int", "m.F: changed from func m.F(m/internal/i.T) to func m.F(m/internal/i.U)"},
	} {
		if got := strings.Join(compare(old, loadModule(t, tt.public, tt.internal), parseList("m", ". F\n")), "\n"); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
