package layering

import (
	"slices"
	"strings"
	"testing"
)

const commandGroupsPrefix = "/cmd/bluegreen/internal/commands/"

// forbiddenCommandGroupDeps returns the groups of commands that p links although it may not. Only main and
// package cli assemble the groups.
func forbiddenCommandGroupDeps(p pkg) []string {
	if p.path == "/cmd/bluegreen" || p.path == "/cmd/bluegreen/internal/cli" {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(p.deps), func(d string) bool { return !strings.HasPrefix(d, commandGroupsPrefix) })
}

func TestCommandGroupsDoNotImportEachOther(t *testing.T) {
	if len(forbiddenCommandGroupDeps(pkg{path: commandGroupsPrefix + "rules", deps: []string{commandGroupsPrefix + "messages"}})) == 0 {
		t.Error("the rule accepts an import of another group")
	}
	pkgs := loadImportGraph(t)
	if !slices.ContainsFunc(pkgs, func(p pkg) bool { return strings.HasPrefix(p.path, commandGroupsPrefix) }) {
		t.Errorf("no package in %s", commandGroupsPrefix)
	}
	for _, p := range pkgs {
		for _, d := range forbiddenCommandGroupDeps(p) {
			t.Errorf("%s links %s: move what they share to a package next to commands", p.path, d)
		}
	}
}
