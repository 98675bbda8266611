package libversion

import (
	"log/slog"
	"reflect"
	"runtime/debug"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestLinkedVersionHonoursReplaceAndFallsBackToSourcePath(t *testing.T) {
	const module, unrecorded = "example.com/lib/v2", "unknown (not recorded in the binary)"
	replacedBy := func(m *debug.Module) *debug.BuildInfo {
		return &debug.BuildInfo{Deps: []*debug.Module{{Path: "example.com/other", Version: "v9.0.0"}, {Path: module, Version: "v2.1.0", Replace: m}}}
	}
	tests := []struct {
		name       string
		info       *debug.BuildInfo
		file, want string
	}{
		{"required version", replacedBy(nil), "", "v2.1.0"},
		{"replaced by another version", replacedBy(&debug.Module{Path: module, Version: "v2.0.1"}), "", "v2.0.1"},
		{"replaced by a fork", replacedBy(&debug.Module{Path: "example.com/fork", Version: "v2.1.0"}), "", "replaced by module example.com/fork v2.1.0"},
		{"replaced by a directory", replacedBy(&debug.Module{Path: "../lib", Version: "(devel)"}), module + "@v2.1.0/a.go", "replaced by module ../lib (devel)"},
		{"test binary", &debug.BuildInfo{}, "/go/pkg/mod/" + module + "@v2.1.0/a/b.go", "v2.1.0"},
		{"test binary with -trimpath", &debug.BuildInfo{}, module + "@v2.1.0/a.go", "v2.1.0"},
		{"test binary with a fork", &debug.BuildInfo{}, "/go/pkg/mod/my." + module + "@v2.1.0/a.go", unrecorded},
		{"no build information", nil, "vendor/" + module + "/a.go", unrecorded},
	}
	for _, tt := range tests {
		if got := linkedVersion(module, tt.info, tt.file); got != tt.want {
			t.Errorf("%s: got %q, want %q", tt.name, got, tt.want)
		}
	}
}

func hasKnownShape() error { return nil }

func TestOnlyUnknownShapeWarnsAndOnlyOnce(t *testing.T) {
	known := &Library{Module: "go.yaml.in/yaml/v3", SampleFunc: yaml.Marshal, CheckShape: hasKnownShape}
	for lib, wantWarnings := range map[*Library]int{known: 0, known.WithOtherShape(): 1} {
		var out strings.Builder
		log := slog.New(slog.NewTextHandler(&out, nil))
		for range 2 {
			if got, want := lib.IsKnownOrWarn(log), wantWarnings == 0; got != want {
				t.Errorf("got known=%t, want %t", got, want)
			}
		}
		if got := strings.Count(out.String(), "version=v3.0.6"); got != wantWarnings {
			t.Errorf("got %d warnings, want %d: %s", got, wantWarnings, &out)
		}
	}
}

func TestTrustOverridesAnUnsafeVersionButNoShape(t *testing.T) {
	for trusted, want := range map[string]bool{"example.com/a, go.yaml.in/yaml/v3": true, "example.com/a": false} {
		t.Setenv(envTrustedModules, trusted)
		lib := &Library{Module: "go.yaml.in/yaml/v3", SampleFunc: yaml.Marshal, CheckShape: hasKnownShape, UnsafeVersions: []string{"v3.0.6"}}
		if got := lib.IsKnown(); got != want {
			t.Errorf("trusted %s: got known=%t, want %t", trusted, got, want)
		}
		if lib.WithOtherShape().IsKnown() {
			t.Errorf("trusted %s: got known=true for another shape, want false", trusted)
		}
	}
}

func TestShapeDecidesUnlessTheVersionIsUnsafe(t *testing.T) {
	defer func() { declared = nil }()
	node := reflect.TypeFor[*yaml.Node]()
	for _, tt := range []struct {
		name       string
		shape      error
		unsafe     []string
		wantReason string
	}{
		{"same shape", CheckField[int](node, "Alias", "Line"), nil, ""},
		{"unsafe version", nil, []string{"v3.0.6"}, "known to be unsafe"},
		{"missing field", CheckField[int](node, "Row"), nil, "has no field Row"},
		{"other type", CheckField[int32](node, "Line"), nil, "int instead of int32"},
		{"other kind", CheckField[int](node, "Line", "Number"), nil, "int is not a struct"},
	} {
		declared = nil
		lib := Declare(&Library{Module: "go.yaml.in/yaml/v3", SampleFunc: yaml.Marshal, UnsafeVersions: tt.unsafe, CheckShape: func() error { return tt.shape }})
		losses := Losses()
		if want := tt.wantReason == ""; lib.IsKnown() != want || (len(losses) == 0) != want {
			t.Fatalf("%s: got known=%t and the losses %v, want known=%t", tt.name, lib.IsKnown(), losses, want)
		}
		if len(losses) > 0 && (losses[0].Version != "v3.0.6" || !strings.Contains(losses[0].Reason, tt.wantReason)) {
			t.Errorf("%s: got %+v, want v3.0.6 and %q", tt.name, losses[0], tt.wantReason)
		}
	}
}
