// Package wiretest reads texts that other versions write (tracing/testdata/wire), for the tests of
// the packages that parse them.
//
// Each case is a text file, and a file with the same name and the extension .json that contains the
// expected result. The files in folder v1 must never be changed or removed, because processes of
// that version remain in use. The folder later contains texts that a later version may write.
package wiretest

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
)

// Case is one text with its expected result.
type Case struct {
	Name string
	Text string
	Want any    // in the types of encoding/json; nil for a text that must be refused
	Err  string // part of the error, for a text that must be refused
}

// Cases returns the cases in a folder that have the prefix kind in their file names.
func Cases(t testing.TB, folder, kind, extension string) []Case {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(folder, kind+"-*"+extension))
	if err != nil || len(files) == 0 {
		t.Fatalf("no %s-*%s in %s (%v)", kind, extension, folder, err)
	}
	var cases []Case
	for _, file := range files {
		c := Case{Name: strings.TrimSuffix(filepath.Base(file), extension), Text: readFile(t, file)}
		golden := readFile(t, strings.TrimSuffix(file, extension)+".json")
		if err := json.Unmarshal([]byte(golden), &c.Want); err != nil {
			t.Fatalf("%s: %v", c.Name, err)
		}
		if m, ok := c.Want.(map[string]any); ok && len(m) == 1 && m["error"] != nil {
			c.Want, c.Err = nil, fmt.Sprint(m["error"])
		}
		cases = append(cases, c)
	}
	return cases
}

func readFile(t testing.TB, file string) string {
	t.Helper()
	b, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// ToJSONValue converts a value to the types that encoding/json uses for any.
func ToJSONValue(t testing.TB, v any) any {
	t.Helper()
	b, err := json.Marshal(v)
	if err != nil {
		t.Fatal(err)
	}
	var out any
	if err := json.Unmarshal(b, &out); err != nil {
		t.Fatal(err)
	}
	return out
}

// DiffSubset returns the differences between want and got. It ignores fields that only got contains,
// because a later version may have added them.
func DiffSubset(want, got any) []string { return diffSubset("", want, got) }

func diffSubset(path string, want, got any) (diffs []string) {
	switch want := want.(type) {
	case map[string]any:
		m, ok := got.(map[string]any)
		if !ok {
			return []string{fmt.Sprintf("%s: %v, want a mapping", path, got)}
		}
		for _, key := range slices.Sorted(maps.Keys(want)) {
			diffs = append(diffs, diffSubset(path+"/"+key, want[key], m[key])...)
		}
		return diffs
	case []any:
		list, ok := got.([]any)
		if !ok || len(list) != len(want) {
			return []string{fmt.Sprintf("%s: %v, want %v", path, got, want)}
		}
		for i := range want {
			diffs = append(diffs, diffSubset(fmt.Sprintf("%s/%d", path, i), want[i], list[i])...)
		}
		return diffs
	}
	if !reflect.DeepEqual(want, got) {
		return []string{fmt.Sprintf("%s: %v, want %v", path, got, want)}
	}
	return nil
}
