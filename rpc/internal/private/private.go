// Package private contains all access to private parts of dubbo-go. With an unknown version of the
// library, its functions return nil. Package workaround uses them; docs/compatibility.md lists for
// what.
package private

import (
	"context"
	"net/http"
	"reflect"
	"unsafe"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/bluegreen-go/bluegreen/internal/libversion"
)

// Library lists the versions that this package knows. Package rpc logs the warning about another
// version when it is installed. Only tests replace the variable.
var Library = &libversion.Library{
	Module:               "dubbo.apache.org/dubbo-go/v3",
	KnownVersions:        []string{"v3.3.2"},
	SampleFunc:           common.NewURL,
	UnknownVersionImpact: "a caller does not count its open streams as in flight, and keeps connections to drained instances",
}

// StreamConn returns the address of the field that contains the connection of a client stream of
// triple. It returns nil if there is no such field.
func StreamConn(stream any) *triple_protocol.StreamingClientConn {
	if !Library.IsKnown() {
		return nil
	}
	return fieldPointer[triple_protocol.StreamingClientConn](fieldByPath(reflect.ValueOf(stream), "conn"))
}

// TripleInvoker returns two parts of a triple invoker, which may be behind filters: the address of the
// function with which Destroy ends its health watch, and its transport. For other invokers, both
// are nil.
func TripleInvoker(invoker base.Invoker) (endWatch *context.CancelFunc, transport http.RoundTripper) {
	if !Library.IsKnown() {
		return nil, nil
	}
	v := reflect.ValueOf(invoker)
	if inner := fieldByPath(v, "invoker"); inner.IsValid() { // behind the filters
		v = inner
	}
	endWatch = fieldPointer[context.CancelFunc](fieldByPath(v, "watchCancel"))
	field := fieldPointer[http.RoundTripper](fieldByPath(v, "clientManager", "triClient", "protocolClient", "HTTPClient", "Transport"))
	if endWatch == nil || field == nil {
		return nil, nil
	}
	return endWatch, *field
}

// fieldByPath follows the named fields through pointers and interfaces. The result is invalid if one is
// missing.
func fieldByPath(v reflect.Value, names ...string) reflect.Value {
	for _, name := range names {
		for v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
			v = v.Elem()
		}
		if v.Kind() != reflect.Struct {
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
