package private

import (
	"context"
	"reflect"
	"slices"
)

// CopyLayers copies the layers of ctx above base, such as those of [context.WithValue], and returns them on top of
// newBase. It leaves out the layers that it cannot copy safely.
func CopyLayers(ctx, base, newBase context.Context) context.Context {
	for _, layer := range slices.Backward(copyableLayers(ctx, base)) {
		newBase = withParent(layer, newBase)
	}
	return newBase
}

// copyableLayers returns the layers of ctx above the base that may be copied, the outermost one first. It follows the
// parent that each layer embeds, and ends at a layer without one.
func copyableLayers(ctx, base context.Context) (layers []context.Context) {
	for ctx != nil && reflect.TypeOf(ctx) != reflect.TypeOf(base) {
		if parent := parentOfWithoutCancel(ctx); parent != nil {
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
