// Package workaround contains all access to private parts of rocketmq-client-go. If they do not have
// the expected names and types, each function logs a warning once and changes nothing.
// docs/reference/process.md lists what is lost then.
package workaround

import (
	"errors"
	"fmt"
	"reflect"
	"unsafe"

	"github.com/apache/rocketmq-client-go/v2/consumer"
	"github.com/apache/rocketmq-client-go/v2/hooks"
	"github.com/apache/rocketmq-client-go/v2/primitive"
	"github.com/apache/rocketmq-client-go/v2/producer"

	"github.com/bluegreen-go/bluegreen/internal/process/libversion"
)

var library = libversion.Declare(&libversion.Library{
	Module: "github.com/apache/rocketmq-client-go/v2",
	CheckShape: func() error {
		return checkShape(reflect.TypeFor[consumer.Option]().In(0), reflect.TypeOf(producer.NewTransactionProducer).Out(0))
	},
	SampleFunc: primitive.NewMessage,
	UnknownVersionImpact: "consumers ignore consumer.WithFilterMessageHook (use rmq.Config.Hooks), a drained colour still answers " +
		"transaction checks, a new producer may miss replies for 30 s, and the SDK sets no handler for panics of the client",
})

// checkShape returns an error unless the options of a consumer and a transaction producer have the parts that this
// package uses. Both types are pointers.
func checkShape(options, outer reflect.Type) error {
	err := errors.Join(
		libversion.CheckField[[]hooks.FilterMessageHook](options, "filterMessageHooks"),
		libversion.CheckField[primitive.TransactionListener](outer, "listener"),
		libversion.CheckField[string](outer, "producer", "group"),
		libversion.CheckField[int32](outer, "producer", "state"),
	)
	if err != nil {
		return err
	}
	if outer.Kind() == reflect.Pointer {
		if inner, _ := outer.Elem().FieldByName("producer"); inner.Type.Kind() == reflect.Pointer && canRegister(inner.Type) {
			return nil
		}
	}
	return fmt.Errorf("%v has no client with the expected methods RegisterProducer and UnregisterProducer", outer)
}

// canRegister reports whether the client of a producer has methods that add and remove the producer by its group.
func canRegister(inner reflect.Type) bool {
	client, exists := inner.Elem().FieldByName("client")
	if !exists || client.Type.Kind() != reflect.Interface {
		return false
	}
	register, exists := client.Type.MethodByName("RegisterProducer")
	unregister, _ := client.Type.MethodByName("UnregisterProducer")
	return exists && unregister.Type == reflect.TypeFor[func(string)]() &&
		register.Type.NumIn() == 2 && register.Type.In(0) == reflect.TypeFor[string]() && inner.AssignableTo(register.Type.In(1))
}

// structField returns a field of the struct that v points to, even an unexported one. The result is
// invalid if there is none.
func structField(v reflect.Value, name string) reflect.Value {
	if v.Kind() != reflect.Pointer || v.Elem().Kind() != reflect.Struct {
		return reflect.Value{}
	}
	field := v.Elem().FieldByName(name)
	if !field.IsValid() {
		return field
	}
	return reflect.NewAt(field.Type(), unsafe.Pointer(field.UnsafeAddr())).Elem() //nolint:gosec // the field keeps its type
}

// fieldPointer returns the address of a field, or nil if it is not a T.
func fieldPointer[T any](field reflect.Value) *T {
	if !field.IsValid() {
		return nil
	}
	p, _ := reflect.TypeAssert[*T](field.Addr())
	return p
}

// An equal shape does not prove equal locking. Check these reasons for each new version of the library:
//
//   - The SDK reads the filter hooks from its own copy of the options.
//   - It replaces the listener of a transaction producer before the first send.
//   - For the group of a transaction producer, it reads the state atomically. It calls only methods that Start and
//     Shutdown call while other producers run.
//   - It reads the client's routes from a sync.Map. The client changes the addresses in a route only after it has
//     replaced that route. The SDK loads routes and calls brokers with the methods that each send uses.
//   - The handler for panics is an exported variable without a lock, which the SDK sets at most once.
