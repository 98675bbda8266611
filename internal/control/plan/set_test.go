package plan

import (
	"maps"
	"strings"
	"testing"
)

const (
	fileHead   = "apiVersion: bluegreen/v1\nchannel: checkout\n"
	steadyFile = fileHead + "deploy: {command: ./deploy.sh}\n"
)

func TestNameFollowsFromTheVersionsAlone(t *testing.T) {
	commit := strings.Repeat("4f2a9c1d", 5)
	for want, versions := range map[string]map[string]string{
		"order-2.4.1":                              {"order": "2.4.1"},
		"order-2.4.1_stock-1.10":                   {"stock": "1.10", "order": "2.4.1"},
		"order-1.0-build-7-d9100b2c":               {"order": "1.0+build 7"},
		"order-4f2a9c1d4f2a9c1d4f2a9c1d4-b6486d2f": {"order": commit, "web": commit},
		"order-4f2a9c1d4f2a9c1d4f2a9c1d4-f012dc9e": {"order": commit, "web": commit + "0"},
	} {
		for _, file := range []string{steadyFile, steadyFile + "release: monday\nnote: edited\n"} {
			text, err := SetVersions(file, versions, "")
			if err != nil {
				t.Fatal(err)
			}
			if p, err := Parse(text); err != nil || p.Release != want || !maps.Equal(p.Deploy.Versions, versions) {
				t.Errorf("got %v for\n%s\nwant the name %s and the versions %v", err, text, want, versions)
			}
		}
	}
}

func TestVersionsApplyToEveryStage(t *testing.T) {
	const file = fileHead + `deploy: &usual {command: ./deploy.sh, versions: {order: old, stock: 1.10}}
stages:
  - {name: inherits, channel: a}
  - {name: own, channel: b, deploy: {manual: true}}
  - {name: alias, channel: c, deploy: *usual}
  - {name: merged, channel: d, deploy: {<<: *usual, warm: 1s}}
  - {name: empty, channel: e, deploy: }
`
	text, err := SetVersions(file, map[string]string{"order": "null"}, "1e3")
	if err != nil {
		t.Fatal(err)
	}
	for stage, stock := range map[string]string{"inherits": "1.10", "own": "", "alias": "1.10", "merged": "1.10", "empty": "1.10"} {
		if p, err := ParseStage(text, stage); err != nil || p.Release != "1e3" || p.Deploy.Versions["order"] != "null" || p.Deploy.Versions["stock"] != stock {
			t.Errorf("stage %s: got %v for\n%s", stage, err, text)
		}
	}
}

func TestSetVersionsNamesTheLineOfTheFile(t *testing.T) {
	for _, c := range []struct{ file, version, name, want string }{
		{steadyFile, "", "", "deploy.versions.order"},
		{steadyFile, "2", "a b", `bad name "a b"`},
		{steadyFile + "\n\n\ncaps: {services: -1}\n", "2", "", "line 7"},
		{fileHead + "deploy: {command: x, version: v2}\n", "2", "", "cannot be used with deploy.versions"},
	} {
		if _, err := SetVersions(c.file, map[string]string{"order": c.version}, c.name); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("got %v, want %q", err, c.want)
		}
	}
}

func TestStoredPlanHasTheDerivedName(t *testing.T) {
	text, err := WriteDefaults(fileHead+"deploy: {manual: true, versions: {order: 2}}\n", "")
	if err != nil {
		t.Fatal(err)
	}
	if p, err := ParseStored(text, "", Supplement{}); err != nil || p.Release != "order-2" {
		t.Errorf("got %v for\n%s", err, text)
	}
}

func TestFileWithoutVersionsCanBeCheckedButNotReleased(t *testing.T) {
	if _, err := ParseUnnamed(steadyFile); err != nil {
		t.Error(err)
	}
	if _, err := Parse(steadyFile); err == nil || !strings.Contains(err.Error(), "--set SERVICE=VERSION") {
		t.Errorf("got %v, want the advice to set versions", err)
	}
}
