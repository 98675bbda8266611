package serve

import (
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/bluegreen-go/bluegreen/internal/control/panel/auth"
)

// TestTokenFileMayBeUTF16 checks a UTF-16 file, which Windows PowerShell writes with >>.
func TestTokenFileMayBeUTF16(t *testing.T) {
	token, _, err := auth.NewToken("ann", auth.Operator)
	if err != nil {
		t.Fatal(err)
	}
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(token.String() + "\r\n")
	if err != nil {
		t.Fatal(err)
	}
	f := panelFlags{tokenFile: filepath.Join(t.TempDir(), "tokens")}
	if err := os.WriteFile(f.tokenFile, []byte(wide), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := f.readTokens(); err != nil || len(got) != 1 || got[0] != token {
		t.Errorf("got %v, %v, want %v", got, err, token)
	}
}
