// Package private contains all access to private parts of dubbo-go. If they are not as
// expected, its functions return nil. Package workaround uses them; tools/layering/README.md lists for
// what.
package private

import (
	"cmp"
	"context"
	"fmt"
	"net/http"
	"reflect"
	"unsafe"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol"

	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
)

// Library says whether the private parts may be used. Package rpc logs its warning
// when it is installed. Only tests replace the variable.
var Library = libversion.Declare(&libversion.Library{
	Module:               "dubbo.apache.org/dubbo-go/v3",
	SampleFunc:           common.NewURL,
	UnknownVersionImpact: "a caller does not count its open streams as in flight, and keeps connections to drained instances",
	CheckShape:           checkStreams,
})

// checkStreams leaves out the invoker, whose package registers the protocol as soon as it is linked.
// [TripleInvoker] checks each invoker instead.
func checkStreams() error {
	check := libversion.CheckField[triple_protocol.StreamingClientConn]
	return cmp.Or(
		check(reflect.TypeFor[triple_protocol.ClientStreamForClient](), "conn"),
		check(reflect.TypeFor[triple_protocol.ServerStreamForClient](), "conn"),
		check(reflect.TypeFor[triple_protocol.BidiStreamForClient](), "conn"),
	)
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
// are nil. The error means that an invoker of the expected type lacks these parts.
func TripleInvoker(invoker base.Invoker) (endWatch *context.CancelFunc, transport http.RoundTripper, err error) {
	if !Library.IsKnown() {
		return nil, nil, nil
	}
	v := reflect.ValueOf(invoker)
	if inner := fieldByPath(v, "invoker"); inner.IsValid() { // behind the filters
		v = inner
	}
	endWatch = fieldPointer[context.CancelFunc](fieldByPath(v, "watchCancel"))
	field := fieldPointer[http.RoundTripper](fieldByPath(v, "clientManager", "triClient", "protocolClient", "HTTPClient", "Transport"))
	if endWatch != nil && field != nil {
		return endWatch, *field, nil
	}
	if v = dereference(v); v.IsValid() && (v.Type().Name() == "TripleInvoker" || v.Type().Name() == "FilterInvoker") {
		err = fmt.Errorf("the fields of %v do not lead to its connection", v.Type())
	}
	return nil, nil, err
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

// An equal shape does not prove equal locking. Check these reasons for each new version of the library:
//
//   - The SDK replaces the connection of a stream before the caller gets the stream.
//   - It uses the transport and the health watch of an invoker before a directory gets the invoker.
