package remoting

import (
	"encoding/json"
	"reflect"
	"testing"
)

const pullResponseHeader = `{"code":0,"extFields":{"nextBeginOffset":"7","maxOffset":"9"},"flag":1,"language":"JAVA",` +
	`"opaque":12,"remark":"FOUND","serializeTypeCurrentRPC":"JSON","version":479}`

func checkHeader(t *testing.T, text string) {
	t.Helper()
	var got, want Command
	err, wantErr := got.readJSONHeader([]byte(text)), json.Unmarshal([]byte(text), &want)
	if (err == nil) != (wantErr == nil) || !reflect.DeepEqual(got, want) {
		t.Errorf("%s: got %+v, %v; want %+v, %v", text, got, err, want, wantErr)
	}
}

// The fast parser accepts the answer to a pull, and agrees with package json after any small edit.
func TestCompactJSON(t *testing.T) {
	if !new(Command).readCompactJSON(pullResponseHeader) {
		t.Error("the fast parser refuses the answer to a pull")
	}
	for i := range len(pullResponseHeader) {
		checkHeader(t, pullResponseHeader[:i])
		for _, insert := range []string{"", " ", `"`, `\n`, ",", "}", "0", "-", ".5", "9999999999", "\xff", "\n"} {
			checkHeader(t, pullResponseHeader[:i]+insert+pullResponseHeader[i:])
			checkHeader(t, pullResponseHeader[:i]+insert+pullResponseHeader[i+1:])
		}
	}
}

func FuzzJSONHeader(f *testing.F) {
	f.Add(pullResponseHeader)
	f.Fuzz(checkHeader)
}
