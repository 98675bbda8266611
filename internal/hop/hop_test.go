package hop

import (
	"net/http"
	"testing"
)

func FuzzOnlyTheSecretOpensAHop(f *testing.F) {
	r := &http.Request{RemoteAddr: "192.0.2.1:1"}
	valid := seal("secret", Ticket{Decisions: "#1~shop:b:1"}, r)
	for _, value := range []string{valid, "", ".", "A" + valid, valid + "A", seal("other", Ticket{}, r)} {
		f.Add(value)
	}
	f.Fuzz(func(t *testing.T, value string) {
		if _, err := unseal("secret", value); (err == nil) != (value == valid) {
			t.Errorf("%q: got the error %v", value, err)
		}
	})
}
