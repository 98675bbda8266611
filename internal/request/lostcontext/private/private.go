// Package private reads the one unexported field of package context that the SDK needs.
package private

import (
	"context"
	"reflect"
)

var withoutCancelType = reflect.TypeOf(context.WithoutCancel(context.Background()))

// ParentOfWithoutCancel returns the argument of [context.WithoutCancel] if ctx is its result, and otherwise nil. It also
// returns nil if a later version of Go stores that argument differently.
func ParentOfWithoutCancel(ctx context.Context) context.Context {
	if reflect.TypeOf(ctx) != withoutCancelType || withoutCancelType.Kind() != reflect.Struct || withoutCancelType.NumField() != 1 {
		return nil
	}
	layer := reflect.New(withoutCancelType).Elem()
	layer.Set(reflect.ValueOf(ctx))
	field := layer.Field(0)
	parent, _ := reflect.TypeAssert[context.Context](reflect.NewAt(field.Type(), field.Addr().UnsafePointer()).Elem())
	return parent
}
