package roster

import (
	"reflect"
	"testing"

	"go.yaml.in/yaml/v3"
	archived "gopkg.in/yaml.v3"
)

func TestBothYAMLLibrariesWriteRoster(t *testing.T) {
	want, err := parse("checkout", storedRoster)
	if err != nil {
		t.Fatal(err)
	}
	for library, marshal := range map[string]func(any) ([]byte, error){"successor": yaml.Marshal, "archived": archived.Marshal} {
		text, err := marshal(want)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := parse("checkout", string(text)); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %v from\n%s", library, err, text)
		}
	}
}
