package fields

import (
	"encoding"
	"reflect"
	"strings"
	"sync"

	"go.yaml.in/yaml/v3"
)

// typeShape is what the validator needs to know about a Go type.
type typeShape struct {
	decodesYAML bool // the type has its own UnmarshalYAML
	decodesText bool // the type has its own UnmarshalText
	// isSeries means that the type is a slice, written as a list or as one text for its UnmarshalText.
	isSeries   bool
	fields     []structField
	fieldNames []string // in the order of fields
}

// shapes has a *typeShape for each reflect.Type. Without it, reflection would take half the time of a check.
var shapes sync.Map

// shapeOf returns the shape of a type. The caller must not change it.
func shapeOf(t reflect.Type) *typeShape {
	if known, ok := shapes.Load(t); ok {
		return known.(*typeShape)
	}
	pointer := reflect.PointerTo(t)
	shape := &typeShape{
		decodesYAML: pointer.Implements(reflect.TypeFor[yaml.Unmarshaler]()),
		decodesText: pointer.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()),
	}
	if shape.decodesText && t.Kind() == reflect.Slice {
		shape.isSeries, shape.decodesYAML = true, true // the library decodes both forms
	}
	if t.Kind() == reflect.Struct {
		shape.fields = listStructFields(t)
	}
	for _, f := range shape.fields {
		shape.fieldNames = append(shape.fieldNames, f.name)
	}
	shapes.Store(t, shape)
	return shape
}

type structField struct {
	name     string
	inputTag string
	goType   reflect.Type
}

func listStructFields(t reflect.Type) []structField {
	var all []structField
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		switch {
		case name == "-" || !f.IsExported():
			continue
		case name == "":
			name = strings.ToLower(f.Name)
		}
		all = append(all, structField{name, f.Tag.Get("input"), f.Type})
	}
	return all
}
