package libversion

import (
	"fmt"
	"reflect"
)

// CheckField returns an error unless the named fields lead from a struct to a field of type Want. The path may
// pass through pointers, but not through interfaces.
func CheckField[Want any](owner reflect.Type, path ...string) error {
	t := owner
	for _, name := range path {
		for t.Kind() == reflect.Pointer {
			t = t.Elem()
		}
		if t.Kind() != reflect.Struct {
			return fmt.Errorf("%v is not a struct with the field %s", t, name)
		}
		field, exists := t.FieldByName(name)
		if !exists {
			return fmt.Errorf("%v has no field %s", t, name)
		}
		t = field.Type
	}
	if want := reflect.TypeFor[Want](); t != want {
		return fmt.Errorf("the field %s of %v has the type %v instead of %v", path, owner, t, want)
	}
	return nil
}
