package lostcontext

import (
	"context"
	"net/http"
	"reflect"
)

// ginContextKey is gin.ContextKey, for which gin's context returns itself.
const ginContextKey = "_gin-gonic/gin/contextkey"

// Value returns the value of a key in ctx, or else in the HTTP request behind ctx. By default, gin's
// context hides the values of its request.
func Value(ctx context.Context, key any) any {
	if v := ctx.Value(key); v != nil {
		return v
	}
	c := reflect.Indirect(reflect.ValueOf(ctx.Value(ginContextKey)))
	if c.Kind() != reflect.Struct {
		return nil
	}
	if field := c.FieldByName("Request"); field.IsValid() {
		if r, _ := reflect.TypeAssert[*http.Request](field); r != nil {
			return r.Context().Value(key)
		}
	}
	return nil
}
