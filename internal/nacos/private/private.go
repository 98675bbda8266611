// Package private contains all access to private parts of nacos-sdk-go. If they are not as
// expected, its functions return nil, and the first one logs a warning. Package naming builds its
// workarounds on it; docs/reference/process.md lists them.
package private

import (
	"reflect"

	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"

	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
)

// Library says whether the fields of naming clients may be used. Only tests replace it.
var Library = libversion.Declare(&libversion.Library{
	Module:               "github.com/nacos-group/nacos-sdk-go/v2",
	SampleFunc:           rpc.NewGrpcClient,
	UnknownVersionImpact: "refusals of Nacos have no reason, and a client can lose its registrations after a restart of Nacos",
	CheckShape:           checkShape,
})

func isKnownVersion() bool { return Library.IsKnownOrWarn(nil) }

// fieldOf returns the address of an unexported field of the struct behind a pointer.
func fieldOf(pointer any, name string) reflect.Value {
	f := reflect.ValueOf(pointer).Elem().FieldByName(name)
	return reflect.NewAt(f.Type(), f.Addr().UnsafePointer())
}

// readField returns the value of an unexported field of the struct behind a pointer.
func readField[T any](pointer any, name string) T {
	value, _ := reflect.TypeAssert[T](fieldOf(pointer, name).Elem())
	return value
}
