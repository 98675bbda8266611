// Package wrappertest checks that a wrapper hides no method by accident. Code that looks for an
// optional method with a type assertion still compiles if a wrapper lacks it.
package wrappertest

import (
	"reflect"
	"slices"
	"testing"
)

// CheckMethods fails the test unless wrapper has each exported method of inner with the same
// signature, apart from the omitted ones.
func CheckMethods(t *testing.T, wrapper, inner any, omitted ...string) {
	t.Helper()
	for method, want := range reflect.ValueOf(inner).Methods() {
		got := reflect.ValueOf(wrapper).MethodByName(method.Name)
		if !slices.Contains(omitted, method.Name) && (!got.IsValid() || got.Type() != want.Type()) {
			t.Errorf("%T lacks the method %s of %T; forward it, or list it as omitted if no caller looks for it", wrapper, method.Name, inner)
		}
	}
}
