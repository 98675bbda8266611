package workaround

import (
	"log/slog"
	"reflect"
	"slices"

	"github.com/apache/rocketmq-client-go/v2/hooks"
)

// FilterHooks returns the hooks that consumer.WithFilterMessageHook has set. options points to the
// client's struct of consumer options, in which only this field is unexported.
func FilterHooks(options any, log *slog.Logger) []hooks.FilterMessageHook {
	if !library.IsKnownOrWarn(log) {
		return nil
	}
	field := fieldPointer[[]hooks.FilterMessageHook](structField(reflect.ValueOf(options), "filterMessageHooks"))
	if field == nil {
		return nil
	}
	return slices.Clone(*field)
}
