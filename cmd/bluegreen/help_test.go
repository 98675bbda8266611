package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
)

// The help begins with the most important commands, and each command is in a group.
func TestHelp(t *testing.T) {
	for _, tt := range []struct {
		line, unwanted string
		code           int
		want           []string // in this order
	}{
		{line: "--help", unwanted: "--nacos", want: []string{
			"\n  bluegreen channel create ", "\n  bluegreen plan ", "\n  bluegreen apply ", "\n  bluegreen status ",
			"\n  plan ", "\n  apply ", "\n  status ", "\n  promote ", "\n  abort ", "\n  rollback ", "\nFlags:\n", "--output", "--version",
			"help commands ", "help connection ", "help environment ", "help exit-codes ",
		}},
		{line: "help", unwanted: "BLUE_GREEN_", want: []string{"\nCommands for a release by plan:\n", "--help", "\nMore help:\n"}},
		{line: "help commands", unwanted: "Available Commands", want: []string{
			"Release by plan:\n", "\n  abort ", "\n  apply ", "\n  plan ", "\n  promote ", "\n  rollback ",
			"\nRelease manually:\n", "\n  close ", "\nObserve:\n", "\n  explain ", "\nTraffic rules:\n", "\n  gray ", "\n  lane ",
			"\nMessages and jobs:\n", "\n  mq ", "\nSet up:\n", "\n  version ",
			"\nExtras:\n", "\n  check-traces ", "\n  line ", "\nFlags:\n", "--on-publish",
		}},
		{line: "help connection", unwanted: "--note", want: []string{"--nacos ", "--tls-ca "}},
		{line: "help environment", unwanted: "Usage", want: []string{"\n  BLUE_GREEN_NACOS_ADDR ", "\n  BLUE_GREEN_ON_PUBLISH "}},
		{line: "help exit-codes", unwanted: "Usage", want: []string{"\nExit codes:\n", "\n   2  invalid command line\n", "\n  12  "}},
		{line: "close --help", unwanted: "Exit codes", want: []string{"see bluegreen help connection"}},
		{line: "help channel create", unwanted: "More help", want: []string{"Usage:\n  bluegreen channel create ", "--help"}},
		{line: "help env", unwanted: "Usage", code: exit.Usage, want: []string{`unknown command or topic "env"; did you mean environment?`}},
		{line: "__complete help ex", unwanted: "environment", want: []string{"explain\t", "exit-codes\t"}},
	} {
		t.Run(tt.line, func(t *testing.T) {
			var out bytes.Buffer
			code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, strings.Fields(tt.line))
			rest := out.String()
			if code != tt.code || strings.Contains(rest, tt.unwanted) {
				t.Errorf("got exit %d, want %d and no %q in\n%s", code, tt.code, tt.unwanted, &out)
			}
			for _, want := range tt.want {
				next := strings.Index(rest, want)
				if next < 0 {
					t.Fatalf("%q is missing, or at another place, in\n%s", want, &out)
				}
				rest = rest[next:]
			}
		})
	}
}
