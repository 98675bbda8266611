package lostcontext

import (
	"context"
	"reflect"
	"slices"
)

type unpooledKey struct{}

// CopierKey is the key under which the context of a request may have a [Copier].
type CopierKey struct{}

// Copier returns a context with copies of the values that a server changes after its handler has returned.
type Copier func(context.Context) context.Context

// valueContextType is the type of the results of [context.WithValue].
var valueContextType = reflect.TypeOf(context.WithValue(context.Background(), unpooledKey{}, true))

// Snapshot returns a context whose values stay as they are after the request of ctx has ended. hasLostLayers means that
// it lacks the values of other layers than those of [context.WithValue].
func Snapshot(ctx context.Context) (safe context.Context, hasLostLayers bool) {
	safe, hasLostLayers = withoutPool(ctx)
	if copyValues, ok := ctx.Value(CopierKey{}).(Copier); ok {
		safe = copyValues(safe)
	}
	return safe, hasLostLayers
}

// withoutPool replaces gin's context, which gin uses again for another request, with the result of its method Copy. It
// keeps the values that [context.WithValue] has added on top.
func withoutPool(ctx context.Context) (safe context.Context, isCopy bool) {
	pooled, _ := ctx.Value(ginContextKey).(context.Context)
	if pooled == nil || ctx.Value(unpooledKey{}) != nil {
		return ctx, false
	}
	method := reflect.ValueOf(pooled).MethodByName("Copy")
	if !method.IsValid() || method.Type().NumIn() != 0 || method.Type().NumOut() != 1 {
		return ctx, false
	}
	if safe, isCopy = reflect.TypeAssert[context.Context](method.Call(nil)[0]); !isCopy {
		return ctx, false
	}
	for _, layer := range slices.Backward(valueLayers(ctx)) {
		clone := reflect.New(layer.Type())
		clone.Elem().Set(layer)
		clone.Elem().FieldByName("Context").Set(reflect.ValueOf(safe))
		safe = clone.Interface().(context.Context)
	}
	return context.WithValue(safe, unpooledKey{}, true), true
}

// valueLayers returns the layers of ctx that [context.WithValue] has made, the outermost one first. It follows the
// parent that each layer embeds, and ends at a layer without one, such as gin's context.
func valueLayers(ctx context.Context) (layers []reflect.Value) {
	for ctx != nil {
		layer := reflect.Indirect(reflect.ValueOf(ctx))
		if layer.Kind() != reflect.Struct {
			break
		}
		parent := layer.FieldByName("Context")
		if !parent.IsValid() || !parent.CanInterface() {
			break
		}
		if reflect.TypeOf(ctx) == valueContextType {
			layers = append(layers, layer)
		}
		ctx, _ = reflect.TypeAssert[context.Context](parent)
	}
	return layers
}
