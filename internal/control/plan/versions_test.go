package plan

import (
	"fmt"
	"strings"
	"testing"
)

const planHead = "apiVersion: bluegreen/v1\nchannel: shop\nrelease: r1\nfirst: blue\n"

func TestVersionIsTextAsTyped(t *testing.T) {
	for _, version := range []string{"1.10", "0123456", "1e5", "2026-11-21", "2026-11-21 10:00:00", "0x1F", "1_000", "true", "no", ".inf", "7f3a9c1", "123456789012345678901234567890", "版本一"} {
		p, err := Parse(planHead + "deploy:\n  command: x\n  versions:\n    order: " + version + "\n")
		if err != nil || p.Deploy.Versions["order"] != version {
			t.Errorf("%s: got %v, %+v", version, err, p)
		}
	}
}

func TestBadVersionsAreRefused(t *testing.T) {
	for fields, want := range map[string]string{
		"deploy:\n  command: x\n  versions:\n":                                               "deploy.versions: ",
		"deploy: {command: x, versions: {a: }}":                                              "deploy.versions.a",
		"deploy: {command: x, versions: {a: null}}":                                          "deploy.versions.a",
		"deploy: {command: x, versions: {a: 1, a: 2}}":                                       "duplicate key",
		`deploy: {command: x, versions: {a: "1\nb 2"}}`:                                      "line break",
		`deploy: {command: x, versions: {a: "1\u200b"}}`:                                     "invisible character",
		"deploy: {command: x, versions: {a b: 1}}":                                           "bad service name",
		"deploy: {command: x, versions: {a: 1}, version: 1}":                                 "cannot be used with deploy.versions",
		"deploy: {command: x, versions: {a: 1}, services: [a]}":                              "cannot be used with deploy.versions",
		"deploy: {command: x, versions: {a: 1}}\nremove: [a]":                                "the plan removes it",
		"deploy: {command: x, versions: {a: 1}}\nadd: [b]":                                   "b needs a version",
		"deploy: {versions: {a: 1}}\nconfig: [{dataId: a.yaml, file: a}]":                    "needs one of command, url and manual",
		"deploy: {command: x, versions: {a: " + strings.Repeat("9", maxVersionSize+1) + "}}": "at most 256",
	} {
		if _, err := Parse(planHead + fields); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: got %v, want %q", fields, err, want)
		}
	}
}
