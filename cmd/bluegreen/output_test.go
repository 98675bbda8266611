package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/cli"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/exit"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

func TestSuggestions(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.expectExit("opne checkout blue", exit.Usage, "did you mean open?")
		d.expectExit("channel crate x", exit.Usage, "did you mean create?")
		d.expectExit("registry guards x", exit.Usage, "did you mean guard?")
		d.expectExit("get checkout --wach", exit.Usage, "bluegreen get: unknown flag: --wach; did you mean --watch?")
		d.expectExit("get checkout -o ymal", exit.Usage, "want text, json, yaml; did you mean yaml?")
	})
}

// YAML output has the same names and values as JSON output.
func TestYAMLOutputMatchesJSON(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		for _, line := range []string{"get checkout", "channel list", "channel get checkout", "history checkout", "settings", "lint", "version", "explain checkout"} {
			var a, b any
			if err := yaml.Unmarshal([]byte(d.mustRun(line+" -o json")), &a); err != nil {
				t.Fatal(err)
			}
			out := d.mustRun(line + " -o yaml")
			if err := yaml.Unmarshal([]byte(out), &b); err != nil || fmt.Sprint(a) != fmt.Sprint(b) {
				t.Errorf("%s: %v: got %v, want %v", line, err, b, a)
			}
			if strings.Contains(out, "{\"") {
				t.Errorf("%s: is JSON still:\n%s", line, out)
			}
		}
		_, out, _ := d.run("get nowhere -o yaml")
		if !strings.Contains(out, "exit: 1\n") {
			t.Errorf("got failure %s", out)
		}
	})
}

func TestShellCompletion(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order")
		d.mustRun("channel create billing --services payment")
		d.mustRun("line add spark 3.4")
		complete := func(words ...string) string {
			var out bytes.Buffer
			if code := cli.Run(t.Context(), cli.Environment{Out: &out, Err: &bytes.Buffer{}, Connect: d.connect}, append([]string{"__complete"}, words...)); code != exit.OK {
				t.Errorf("%q: exit %d", words, code)
			}
			return strings.ReplaceAll(out.String(), "\n", " ")
		}
		tests := []struct {
			words []string
			want  string
		}{
			{[]string{"his"}, "history\t"},
			{[]string{"open", ""}, "billing checkout :4"},
			{[]string{"open", "ch"}, "checkout :4"},
			{[]string{"open", "checkout", ""}, "blue green :4"},
			{[]string{"open", "checkout", "blue", ""}, ":4"},
			{[]string{"line", "show", "s"}, "spark :4"},
			{[]string{"plan", ""}, "yaml yml :8"},
			{[]string{"get", "-o", ""}, "text json yaml :4"},
			{[]string{"close", "--dr"}, "--dry-run\t"},
			{[]string{"channel", "de"}, "delete\t"},
		}
		for _, tt := range tests {
			if got := complete(tt.words...); !strings.HasPrefix(got, tt.want) {
				t.Errorf("%q: got %q, want %q", tt.words, got, tt.want)
			}
		}
		d.backend.SetError(fmt.Errorf("no route"))
		if got := complete("open", ""); !strings.HasPrefix(got, ":4") {
			t.Errorf("without Nacos: got %q", got)
		}
		for _, shell := range []string{"bash", "zsh", "fish"} {
			if out := d.mustRunWithoutAuthor("completion", shell); !strings.Contains(out, "bluegreen") {
				t.Errorf("%s: got %s", shell, out)
			}
		}
	})
}

// mustRunWithoutAuthor is like must, without the flags that this command does not have.
func (d *testCLI) mustRunWithoutAuthor(words ...string) string {
	d.t.Helper()
	var out bytes.Buffer
	if code := cli.Run(d.t.Context(), cli.Environment{Out: &out, Err: os.Stderr}, words); code != exit.OK {
		d.t.Fatalf("%q: exit %d", words, code)
	}
	return out.String()
}

// A release that is in progress is a result, not an error.
func TestReleaseInProgressIsNotAnError(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		apply := make(chan struct{})
		ctx, cancel := context.WithCancel(t.Context())
		go func() {
			defer close(apply)
			cli.Run(ctx, cli.Environment{Out: &bytes.Buffer{}, Err: &bytes.Buffer{}, Connect: d.connect}, []string{"apply", writePlanFile(t, manualPlan)})
		}()
		<-time.After(5 * time.Second)
		for _, want := range []int{exit.ReleaseRunning, exit.NeedsOperator} {
			if want == exit.NeedsOperator {
				d.awaitStatus("r1 is waiting")
			}
			if code, out, errs := d.run("status checkout"); code != want || errs != "" || out == "" {
				t.Errorf("exit %d, want %d; errors %q", code, want, errs)
			}
		}
		if _, _, errs := d.run("status nowhere"); !strings.HasPrefix(errs, "error: ") {
			t.Errorf("got errors %q", errs)
		}
		cancel()
		<-apply
	})
}

// Commands that print little or nothing as text still print one value with -o json.
func TestCommandsWithoutTextOutputPrintJSON(t *testing.T) {
	key := filepath.Join(t.TempDir(), "pass.key")
	withCLI(t, func(t *testing.T, d *testCLI) {
		<-time.After(time.Minute)
		d.mustRun("channel create checkout --services order,payment")
		for _, tt := range [][2]string{
			{"pass key " + key, "publicKey"}, {"lane set f1 order", "services"}, {"lane header x-lane", "header"}, {"lane end f1", "deleted"},
			{"hook checkout --on-publish true", "revision"},
		} {
			var got map[string]any
			if out := d.mustRun(tt[0] + " -o json"); json.Unmarshal([]byte(out), &got) != nil || got[tt[1]] == nil {
				t.Errorf("%s: got %q, want an object with %s", tt[0], out, tt[1])
			}
		}
	})
}

func TestMistypedChannel(t *testing.T) {
	withCLI(t, func(t *testing.T, d *testCLI) {
		d.mustRun("channel create checkout --services order")
		for _, command := range []string{"abort", "status", "pause", "run", "history", "get", "gray get"} {
			d.expectExit(command+" chekout", exit.Failed, "channel chekout: no such channel; did you mean checkout?")
		}
		d.expectExit("status billing", exit.Failed, "no such channel", "bluegreen channel list")
		d.expectExit("status checkout", exit.Failed, "channel checkout: no release")
	})
}

func TestWarningWithoutChannel(t *testing.T) {
	if got := (store.Warned{Text: message.Text("index: trying again")}).String(); got != "warning: index: trying again" {
		t.Errorf("got %q", got)
	}
}
