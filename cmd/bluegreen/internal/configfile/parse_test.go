package configfile

import (
	"fmt"
	"strings"
	"testing"
)

var invalidFiles = []struct{ documentType, content, want string }{
	{"yaml", "a: 1\nb: secret: x\n", "line 2"},
	{"yaml", "a: secret: x\n", "line 1"},
	{"yaml", "a: 1\nb: 2\na: secret\n", "line 3"},
	{"yaml", "a: 1\npassword: *secret\n", "line 2"},
	{"yaml", "a: 1\n---\nb: \"secret\n", "line 3"},
	{"json", "{\n\"a\": secret}", "line 2"},
	{"json", "{}\n\nsecret", "line 3"},
	{"toml", "a = 1\nb = secret\n", "line 2"},
	{"properties", "a=1\nb=\\usecret\n", "line 2"},
	{"xml", "<a>\n<b>secret</a>", "line 2"},
	{"xml", "secret", "line 1"},
	{"text", "a\n\xb2\xe2", "line 2: the text is not UTF-8"},
	{"xml", "<!DOCTYPE a [<!ENTITY b 'c'>]>\n<a>&secret;</a>", "line 2"},
	{"json", "\ufeff{}", "byte order mark"},
	{"properties", "\ufeffa=secret", "byte order mark"},
	{"text", " \n", "empty"},
}

func TestErrorHasTheLineAndNoValue(t *testing.T) {
	for _, tt := range invalidFiles {
		if got := fmt.Sprint(Check(tt.documentType, tt.content)); !strings.Contains(got, tt.want) || strings.Contains(got, "secret") {
			t.Errorf("%s %q: got %q, want %q and no value", tt.documentType, tt.content, got, tt.want)
		}
	}
}

func TestValidFilesPass(t *testing.T) {
	for documentType, contents := range map[string][]string{
		"toml": {"since = 2026-03-04\na = 1", "days = [2026-10-01, 2026-10-02]", `[routes."/orders/[id]"]`, `a = """say "hello""""`},
		"yaml": {"%YAML 1.2\n---\na: 1", `a: "x\/y\\/"`, "\ufeffa: 1"},
		"xml":  {`<!DOCTYPE a [<!ENTITY host "db">]><a>&host;</a>`, `<!DOCTYPE a SYSTEM "a.dtd"><a>&nbsp;</a>`, "\ufeff<?xml version='1.0'?><a/>"},
		"text": {"\ufeff{{ a template }}"},
	} {
		for _, content := range contents {
			if err := Check(documentType, content); err != nil {
				t.Errorf("%s %q: %v", documentType, content, err)
			}
		}
	}
}

func TestCompareListsKeys(t *testing.T) {
	for _, tt := range []struct{ documentType, before, after, want string }{
		{"yaml", "a: {b: 1, c: [1], 7: x}", "\ufeffa: {b: '1', c: [1], d: }\r\n", "{[a.d] [a.b] [a.7] false}"},
		{"yaml", "a: 1\nt: 2026-01-01T00:00:00+08:00", "t: 2026-01-01T00:00:00+08:00\na: 1 # one", "{[] [] [] false}"},
		{"json", `{"id": 9007199254740992}`, `{"id": 9007199254740993}`, "{[] [id] [] false}"},
		{"json", `broken`, `{"a": {}}`, "{[] [] [] true}"},
		{"toml", "[a]\nb = 1\n[[c]]\nd = 1", "[a]\nb = 2\n[[c]]\nd = 1", "{[] [a.b] [] false}"},
		{"properties", "a=${b}\nb=1", "a : ${b}\nb=2\nc", "{[c] [b] [] false}"},
		{"xml", `<a x="1"><b>1</b></a>`, `<a x="2"> <b>1</b><c/></a>`, "{[a.c] [a@x] [] false}"},
		{"text", "a: 1", "a: 2", "{[] [] [] true}"},
	} {
		if got := fmt.Sprint(Compare(tt.documentType, tt.before, tt.after)); got != tt.want {
			t.Errorf("%s %q: got %s, want %s", tt.documentType, tt.after, got, tt.want)
		}
	}
}

func FuzzCheck(f *testing.F) {
	for _, tt := range invalidFiles {
		f.Add(tt.content)
	}
	f.Fuzz(func(_ *testing.T, content string) {
		for documentType := range parsers {
			_ = Check(documentType, content)
		}
	})
}
