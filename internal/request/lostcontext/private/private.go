// Package private uses the unexported types of package context. That package cannot list the values of a context, so
// the SDK copies the layers that hold them.
package private

import (
	"context"
	"reflect"
)

var withoutCancelType = reflect.TypeOf(context.WithoutCancel(context.Background()))

// parentOfWithoutCancel returns the argument of [context.WithoutCancel] if ctx is its result, and otherwise nil. It also
// returns nil if a later version of Go stores that argument differently.
func parentOfWithoutCancel(ctx context.Context) context.Context {
	if reflect.TypeOf(ctx) != withoutCancelType || withoutCancelType.Kind() != reflect.Struct || withoutCancelType.NumField() != 1 {
		return nil
	}
	layer := reflect.New(withoutCancelType).Elem()
	layer.Set(reflect.ValueOf(ctx))
	field := layer.Field(0)
	parent, _ := reflect.TypeAssert[context.Context](reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem())
	return parent
}
