package lostcontext

import (
	"context"
	"reflect"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/request/lostcontext/private"
)

type unpooledKey struct{}

// CopierKey is the key under which the context of a request may have a [Copier].
type CopierKey struct{}

// Copier returns a context with copies of the values that a server changes after its handler has returned.
type Copier func(context.Context) context.Context

// Snapshot returns a context whose values stay as they are after the request of ctx has ended. hasLostLayers means that
// it may lack the values of layers that cannot be copied.
func Snapshot(ctx context.Context) (safe context.Context, hasLostLayers bool) {
	safe, hasLostLayers = withoutPool(ctx)
	if copyValues, ok := ctx.Value(CopierKey{}).(Copier); ok {
		safe = copyValues(safe)
	}
	return safe, hasLostLayers
}

// withoutPool replaces gin's context, which gin uses again for another request, with the result of its method Copy. It
// copies the layers on top, such as those of [context.WithValue].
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
	for _, layer := range slices.Backward(copyableLayers(ctx, pooled)) {
		safe = withParent(layer, safe)
	}
	return context.WithValue(safe, unpooledKey{}, true), true
}

// copyableLayers returns the layers of ctx above the base that may be copied, the outermost one first. It follows the
// parent that each layer embeds, and ends at a layer without one.
func copyableLayers(ctx, base context.Context) (layers []context.Context) {
	for ctx != nil && reflect.TypeOf(ctx) != reflect.TypeOf(base) {
		if parent := private.ParentOfWithoutCancel(ctx); parent != nil {
			ctx = parent
			continue
		}
		layer := reflect.Indirect(reflect.ValueOf(ctx))
		if layer.Kind() != reflect.Struct {
			break
		}
		field, embeds := layer.Type().FieldByName("Context")
		if !embeds {
			break
		}
		parent, err := layer.FieldByIndexErr(field.Index)
		if err != nil || !parent.CanInterface() {
			break
		}
		if len(field.Index) == 1 && field.Type == reflect.TypeFor[context.Context]() && !hasLock(layer.Type()) {
			layers = append(layers, ctx)
		}
		ctx, _ = reflect.TypeAssert[context.Context](parent)
	}
	return layers
}

// hasLock reports whether a struct contains a type of package sync or sync/atomic. Other goroutines may change such a
// struct during a copy. All contexts that can be cancelled have one.
func hasLock(t reflect.Type) bool {
	if t.PkgPath() == "sync" || t.PkgPath() == "sync/atomic" {
		return true
	}
	if t.Kind() == reflect.Struct {
		for field := range t.Fields() {
			if hasLock(field.Type) {
				return true
			}
		}
	}
	return false
}

// withParent returns a copy of a layer from [copyableLayers] that has another parent.
func withParent(layer, parent context.Context) context.Context {
	original := reflect.ValueOf(layer)
	clone := reflect.New(reflect.Indirect(original).Type())
	clone.Elem().Set(reflect.Indirect(original))
	clone.Elem().FieldByName("Context").Set(reflect.ValueOf(parent))
	return clone.Interface().(context.Context)
}
