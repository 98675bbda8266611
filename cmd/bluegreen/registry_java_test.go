package main

import (
	"bytes"
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/test/tempdir"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func TestJavaRulesUseConfigNamespace(t *testing.T) {
	tier.Processes(t)
	runInOwnProcess(t, testJavaRulesUseConfigNamespace)
}

func testJavaRulesUseConfigNamespace(t *testing.T) {
	srv := devstack.RunT(t)
	run := func(want int, line string) string {
		t.Helper()
		var out bytes.Buffer
		if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &out}, append(strings.Fields(line), "--nacos", srv.Addr())); code != want {
			t.Fatalf("bluegreen %s: got exit %d, want %d\n%s", line, code, want, &out)
		}
		return out.String()
	}
	ruleIn := func(namespace string) string {
		t.Helper()
		n, err := nacos.Open(nacos.Config{Address: srv.Addr(), Namespace: namespace, Group: "dubbo", Logger: discardLogger, CacheDir: tempdir.New(t)})
		if err != nil {
			t.Fatal(err)
		}
		defer func() { _ = n.Close(t.Context()) }()
		rule, err := n.Load(t.Context(), "cart.condition-router")
		if err != nil {
			t.Fatal(err)
		}
		return rule
	}
	run(exit.OK, "channel create checkout --services order")
	run(exit.Usage, "registry java checkout")
	run(exit.Usage, "registry java checkout --applications cart --remove")
	for namespace, flags := range map[string]string{
		"services": " --registry-namespace services",
		"java":     " --registry-namespace services --config-namespace java",
	} {
		run(exit.OK, "registry java checkout --applications cart"+flags)
		if got := ruleIn(namespace); !strings.Contains(got, "bg.service = order") {
			t.Errorf("%s: got the rule %q, want one for order", flags, got)
		}
		run(exit.OK, "registry java checkout --remove"+flags)
		if got := ruleIn(namespace); got != "" {
			t.Errorf("%s: got the rule %q after the removal, want none", flags, got)
		}
	}
	run(exit.OK, "registry java checkout --applications cart --config-namespace java")
	if got := run(exit.OK, "registry java checkout --remove --config-namespace other"); !strings.Contains(got, "another namespace") {
		t.Errorf("removal in the wrong namespace: got %q, want a warning", got)
	}

	run(exit.OK, "registry java checkout --applications cart --config-namespace java")
	file, want := filepath.Join(t.TempDir(), "backup.json"), ruleIn("java")
	run(exit.OK, "backup "+file)
	srv = devstack.RunT(t)
	for _, step := range [][2]string{{"restore " + file, want}, {"channel delete checkout --dry-run", want}, {"channel delete checkout", ""}} {
		if run(exit.OK, step[0]); ruleIn("java") != step[1] {
			t.Errorf("after %s: got the rule %q, want %q", step[0], ruleIn("java"), step[1])
		}
	}
}
