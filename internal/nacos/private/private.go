// Package private contains all access to private parts of nacos-sdk-go. With an unknown version of
// the library, its functions return nil, and the first one logs a warning. Package naming builds its
// workarounds on it; docs/compatibility.md lists them.
package private

import (
	"reflect"

	"github.com/nacos-group/nacos-sdk-go/v2/common/remote/rpc"

	"github.com/bluegreen-go/bluegreen/internal/libversion"
)

// Library lists the versions that this package knows. Only tests replace it.
var Library = &libversion.Library{
	Module:               "github.com/nacos-group/nacos-sdk-go/v2",
	KnownVersions:        []string{"v2.3.5"},
	SampleFunc:           rpc.NewGrpcClient,
	UnknownVersionImpact: "closing a client can crash the process, and a client can hang after a restart of Nacos",
}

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
