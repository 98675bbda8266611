package layering

import (
	"slices"
	"strings"
	"testing"
)

const panelInternalPrefix = "/internal/control/panel/"

// allowedPanelImports lists the internal packages of the panel, each with those of them that it may import.
var allowedPanelImports = map[string][]string{
	"auth": {}, "i18n": {}, "live": {}, "manual": {},
	"state":   {"manual"},
	"render":  {"state", "manual", "live", "i18n", "auth"},
	"pages":   {"render", "state", "live", "i18n", "auth"},
	"alerts":  {"state", "auth"},
	"login":   {"pages", "auth"},
	"oidc":    {"auth"},
	"access":  {"pages", "alerts", "auth"},
	"actions": {"pages", "render", "state", "manual", "auth"},
}

func TestPanelPackagesImportOnlyLowerLayers(t *testing.T) {
	found := 0
	for _, p := range loadImportGraph(t) {
		name, isInternal := strings.CutPrefix(p.path, panelInternalPrefix)
		if !isInternal {
			continue
		}
		found++
		allowed, isListed := allowedPanelImports[name]
		if !isListed {
			t.Errorf("package %s has no rule: add it here and to internal/control/panel/README.md", p.path)
		}
		for _, path := range p.imports {
			if imported, ok := strings.CutPrefix(path, panelInternalPrefix); ok && !slices.Contains(allowed, imported) {
				t.Errorf("%s imports %s, want only %q", name, imported, allowed)
			}
		}
	}
	if found != len(allowedPanelImports) {
		t.Errorf("got %d internal packages of the panel, want %d", found, len(allowedPanelImports))
	}
}
