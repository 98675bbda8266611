package census

import (
	"fmt"
	"slices"
	"strings"
)

// Env is the environment variable in which a service declares work that stays outside releases on purpose.
const Env = "BLUE_GREEN_INTENDED"

// Exception is the kind of an item in [Env]. An item is KIND or KIND:NAME.
type Exception string

// The exceptions.
const (
	PlainCallers     Exception = "callers"
	PlainProducers   Exception = "producers"
	PlainConsumer    Exception = "consumer"
	PlainServer      Exception = "server"
	PlainTimers      Exception = "timers"
	OuterInterceptor Exception = "interceptor"
	Library          Exception = "library"
	LostContext      Exception = "context"
	OutsideCallee    Exception = "callee"
	NoWork           Exception = "idle"
	NoRoutes         Exception = "routes"
)

var exceptions = []Exception{PlainCallers, PlainProducers, PlainConsumer, PlainServer, PlainTimers, OuterInterceptor, Library, LostContext, OutsideCallee, NoWork, NoRoutes}

// ParseIntended returns the items in a value of [Env].
func ParseIntended(text string) (items []string, err error) {
	for item := range strings.SplitSeq(text, ",") {
		if item = strings.TrimSpace(item); item == "" {
			continue
		}
		kind, name, hasName := strings.Cut(item, ":")
		if !slices.Contains(exceptions, Exception(kind)) || hasName && name == "" || strings.ContainsAny(name, " \t\n;，") {
			return nil, fmt.Errorf(`%s: invalid item %q: want KIND or KIND:NAME with commas between the items, such as "callers, producers:binlog"; the kinds are %v`, Env, item, exceptions)
		}
		items = append(items, item)
	}
	return items, nil
}

// Intends reports whether the process declares the exception for the name, or for all names.
func (c Census) Intends(kind Exception, name string) bool {
	return c.Has(Intended, string(kind)) || c.Has(Intended, string(kind)+":"+name)
}
