package given

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
)

const head = "apiVersion: bluegreen/v1\nchannel: checkout\nfirst: blue\n"

func commandsOf(t *testing.T, fields string) []Command {
	t.Helper()
	if !strings.Contains(fields, "deploy:") {
		fields += "\ndeploy: {manual: true}"
	}
	p, err := plan.Parse(head + "release: r7\n" + fields)
	if err != nil {
		t.Fatal(err)
	}
	return Of(p)
}

// onFreshHost returns the working directory of a host that has applied nothing.
func onFreshHost(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	t.Chdir(dir)
	t.Setenv("XDG_STATE_HOME", t.TempDir())
	return dir
}

func TestFileGivesItsCommandsWhateverTheNameAndTheVersions(t *testing.T) {
	const withVersion, probe = "release: @VERSION@\ndeploy: {command: ./set-image.sh hub @VERSION@ $OLD}", "gates: [{name: a, url: 'http://a/', headersFromEnv: {X: A}}]"
	for _, c := range []struct {
		file, stored string
		isGiven      bool
	}{
		{"release: r1\ndeploy: {command: ./a, versions: {order: v1}}", "deploy: {command: ./a, versions: {stock: v9}}", true},
		{"deploy: {command: ./a}", "deploy: {command: ./a; ./b}", false},
		{"deploy: {command: ./a}", "deploy: {command: \"./a\\n./b\"}", false},
		{"deploy: {command: ./a}", "gates: [{name: a, command: ./a}]", false},
		{"deploy: {url: 'http://a/'}", "deploy: {url: 'http://b/'}", false},
		{withVersion, "deploy: {command: ./set-image.sh hub 2.4.0 $OLD}", true},
		{withVersion, "deploy: {command: ./set-image.sh hub 2.4.0 reboot}", false},
		{withVersion, "deploy: {command: ./set-image.sh hub 2;reboot $OLD}", false},
		{withVersion, "deploy: {command: ./set-image.sh hub --all $OLD}", false},
		{"release: ${TAG}\nramp: {hold: ${HOLD}}\ndeploy: {command: ./a ${TAG}, versions: {order: {{ .Tag }}}}", "deploy: {command: ./a v2}", true},
		{"gates: [{name: b, every: auto, warmUp: {url: 'http://{{host}}/'}}]", "gates: [{name: a, warmUp: {url: 'http://{{host}}/'}}]", true},
		{probe, probe, true},
		{probe, strings.Replace(probe, "X: A", "X: B", 1), false},
		{probe, strings.Replace(probe, "//a", "//b", 1), false},
		{"gates: [{name: a, command: ./a}]", "gates: [{name: a, score: {floor: 1, of: [{name: a, command: ./a}, {name: b, command: ./b}]}}]", false},
		{"notify: [{urlFromEnv: CHAT}]", "notify: [{urlFromEnv: CHAT, language: zh}, {url: 'http://a/'}]", true},
		{"notify: [{urlFromEnv: CHAT}]", "notify: [{url: 'http://a/', headersFromEnv: {X: CHAT}}]", false},
		{"notify: [{urlFromEnv: CHAT}]", "notify: [{url: 'http://a/$(CHAT)'}]", false},
		{"deploy: {command: ./a}\nstages: [{name: a, channel: test}, {name: b, deploy: {command: ./b}}]", "deploy: {command: ./b}", true},
		{"deploy: {command: ./a}\nstages: [{name: a, channel: test}, {name: b, deploy: {command: ./b}}]", "deploy: {command: ./a}", false},
	} {
		var s Set
		if err := s.AddFile(head + c.file); err != nil {
			t.Fatalf("%s: %v", c.file, err)
		}
		if missing := s.Missing(commandsOf(t, c.stored)); (len(missing) == 0) != c.isGiven {
			t.Errorf("%s\nfor %s: got the missing commands %v, want none: %v", c.file, c.stored, missing, c.isGiven)
		}
	}
}

func TestHostRemembersCommandsForTheirChannel(t *testing.T) {
	onFreshHost(t)
	commands, waiting := commandsOf(t, "deploy: {command: ./a}"), OnHost()
	before := waiting.Missing(commands)
	if err := OnHost().Add(commands...); err != nil {
		t.Fatal(err)
	}
	after := waiting.Missing(commands)
	commands[0].Channel = "search"
	if other := waiting.Missing(commands); len(before) != 1 || len(after) != 0 || len(other) != 1 {
		t.Errorf("got the missing commands %v before, %v after, and %v in another channel", before, after, other)
	}
}

func TestHostThatCannotRememberStillHasTheCommands(t *testing.T) {
	onFreshHost(t)
	t.Setenv("XDG_STATE_HOME", os.DevNull)
	s, commands := OnHost(), commandsOf(t, "deploy: {command: ./a}\ngates: [{name: a, command: ./b}]")
	if err := s.Add(commands...); err == nil || len(s.Missing(commands)) > 0 {
		t.Errorf("got %v and the missing commands %v, want only an error", err, s.Missing(commands))
	}
}

func TestWorkingDirectoryCountsUnlessAllUsersShareIt(t *testing.T) {
	dir, commands := onFreshHost(t), commandsOf(t, "deploy: {command: ./a}")
	if err := os.WriteFile(filepath.Join(dir, "any name"), []byte(head+"deploy: {command: ./a}"), 0o600); err != nil {
		t.Fatal(err)
	}
	own := OnHost().Missing(commands)
	if err := os.Chmod(dir, os.ModeSticky|0o777); err != nil {
		t.Fatal(err)
	}
	if shared := OnHost().Missing(commands); len(own) != 0 || len(shared) != 1 {
		t.Errorf("got the missing commands %v in an own directory, and %v in a shared one", own, shared)
	}
}

func TestCommandShowsAllThatItDoes(t *testing.T) {
	c := commandsOf(t, `deploy: {command: "TOKEN=abc ./a https://b/c\r\e[2Kreboot"}`+"\nnotify: [{url: 'https://a/b?token=abc', secretFromEnv: KEY}]")
	for got, want := range map[string]string{
		c[0].String(): `deploy.command: "TOKEN=abc ./a https://b/c\r\x1b[2Kreboot"`, c[0].Redacted(): "deploy.command: TOKEN=… ./a https://b/…",
		c[1].String(): "notify: https://a/b?token=… secretFromEnv=KEY",
	} {
		if got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
