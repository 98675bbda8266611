// Package private contains all access to private parts of dubbo-go. If they are not as expected, its functions return
// nothing. docs/reference/process.md lists what is lost then.
package private

import (
	"errors"
	"reflect"
	"unsafe"

	"dubbo.apache.org/dubbo-go/v3/common"

	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
)

// Library says whether the private parts may be used. Package rpc logs its warning
// when it is installed. Only tests replace the variable.
var Library = libversion.Declare(&libversion.Library{
	Module:               "dubbo.apache.org/dubbo-go/v3",
	SampleFunc:           common.NewURL,
	UnknownVersionImpact: "a client or a server from before bluegreen.Start is not named",
	CheckShape:           checkShape,
})

func checkShape() error {
	if mu, receivers := closingReceivers(); mu == nil || receivers == nil {
		return errors.New("the receivers of closing notices have other fields")
	}
	if registryMap("bounds") == nil {
		return errors.New("the registry protocol has other fields")
	}
	return nil
}

func dereference(v reflect.Value) reflect.Value {
	for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		v = v.Elem()
	}
	return v
}

// fieldByPath follows the named fields through pointers and interfaces. The result is invalid if one is
// missing.
func fieldByPath(v reflect.Value, names ...string) reflect.Value {
	for _, name := range names {
		if v = dereference(v); v.Kind() != reflect.Struct {
			return reflect.Value{}
		}
		v = v.FieldByName(name)
	}
	return v
}

// fieldPointer returns the address of a field, or nil if it is not a T.
func fieldPointer[T any](field reflect.Value) *T {
	if !field.CanAddr() || field.Type() != reflect.TypeFor[T]() {
		return nil
	}
	return (*T)(unsafe.Pointer(field.UnsafeAddr())) //nolint:gosec // its type was compared
}
