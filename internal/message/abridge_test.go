package message

import (
	"strings"
	"testing"
)

func TestAbridgedMessageIsTranslatedWhole(t *testing.T) {
	whole := Join(Text("first"), Text("second"))
	short := whole.Abridge("first …").Abridge("fir…")
	chinese, _ := short.Translate(map[string]string{"list": "%s；%s"})
	english, _ := short.Translate(nil)
	if short.String() != "fir…" || short.Whole() != whole || chinese != "first；second" || english != "first; second" {
		t.Errorf("got %q, and the translations %q and %q", short, chinese, english)
	}
}

func TestRedactDropsArgumentsWithTheHiddenText(t *testing.T) {
	hide := strings.NewReplacer("hunter2", "…").Replace
	if got := Join(Text("a"), Text("hunter2")).Redact(hide); got != Text("a; …") {
		t.Errorf("got %#v, want a text without arguments", got)
	}
	if want := Join(Text("a"), Text("b")); want.Redact(hide) != want {
		t.Errorf("got %#v, want the code", want.Redact(hide))
	}
}
