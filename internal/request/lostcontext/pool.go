package lostcontext

import (
	"context"
	"reflect"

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
	return context.WithValue(private.CopyLayers(ctx, pooled, safe), unpooledKey{}, true), true
}
