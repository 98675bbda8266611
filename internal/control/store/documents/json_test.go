package documents

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/sdk"
)

func FuzzDocumentsFitIntoMySQL(f *testing.F) {
	f.Add("节点 7 \\🔥\n𠮷 \ufffd")
	f.Fuzz(func(t *testing.T, want string) {
		want = strings.ToValidUTF8(want, "")
		plain, _ := json.Marshal(want)
		asJSON := EscapeJSON(plain)
		var got string
		if err := json.Unmarshal(asJSON, &got); err != nil || got != want {
			t.Errorf("got %q, %v; want %q", got, err, want)
		}
		asYAML, _ := sdk.Render(map[string]string{want: want})
		if strings.ContainsFunc(string(asJSON)+asYAML, func(r rune) bool { return r > 0xffff }) {
			t.Errorf("got a character of four bytes in %s or %s", asJSON, asYAML)
		}
	})
}
