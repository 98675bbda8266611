package shell

import (
	"bytes"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestRun(t *testing.T) {
	var out, diag bytes.Buffer
	err := Command{Line: `cat; echo " $A"; echo no >&2`, Env: []string{"A=1"}, Stdin: []byte("in"), Stdout: &out, Stderr: &diag}.Run(t.Context())
	if err != nil || out.String() != "in 1\n" || diag.String() != "no\n" {
		t.Errorf("%v, %q, %q", err, out.String(), diag.String())
	}
}

func TestOutputReturnsLastBytes(t *testing.T) {
	text, err := Command{Line: `i=0; while [ $i -lt 300 ]; do echo line $i; i=$((i+1)); done; echo over >&2; exit 3`}.Output(t.Context())
	if err == nil || !strings.Contains(err.Error(), "exit status 3") {
		t.Errorf("error %v", err)
	}
	if len(text) > maxTailBytes || !strings.HasSuffix(text, "line 299\nover") || strings.Contains(text, "line 1\n") {
		t.Errorf("output %q", text)
	}
}

// The quoted end of the output would begin inside the password.
func TestOutputHasNoSecrets(t *testing.T) {
	line := `printf 'postgres://shop:%s@db \033[31m%s' "$LONG" "$CI_TOKEN"; exit 1 # --password=pw0`
	got, err := Command{Line: line, Env: []string{"LONG=" + strings.Repeat("pw0", maxTailBytes), "CI_TOKEN=pw0token"}}.Output(t.Context())
	if want := "postgres://db …"; got != want || err == nil || strings.Contains(err.Error(), "pw0") {
		t.Errorf("got %q and %v, want %q and an error without the password", got, err, want)
	}
}
