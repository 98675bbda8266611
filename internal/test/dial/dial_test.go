package dial

import (
	"reflect"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/client"
)

// TestStubHasInvokerField checks where the current version of dubbo-go stores the invoker of a stub. If it fails
// after an update, adapt whole, or delete it if it is no longer necessary.
func TestStubHasInvokerField(t *testing.T) {
	options, ok := reflect.TypeFor[client.Connection]().FieldByName("refOpts")
	if !ok || options.Type.Kind() != reflect.Pointer {
		t.Fatal("client.Connection has no refOpts")
	}
	if invoker, ok := options.Type.Elem().FieldByName("invoker"); !ok || invoker.Type.Kind() != reflect.Interface {
		t.Error("client.ReferenceOptions has no invoker")
	}
}
