package census

import (
	"maps"
	"runtime"
	"slices"
	"strings"
)

// libraryFunctions has the prefixes of functions that run for as long as a library takes work. The consumers and
// the jobs of the SDK run none of them.
var libraryFunctions = map[string]Kind{
	"google.golang.org/grpc.(*Server).Serve":                                   GRPC,
	"dubbo.apache.org/dubbo-go/v3/server.(*Server).Serve":                      Dubbo,
	"dubbo.apache.org/dubbo-go/v3/protocol/triple/triple_protocol.(*Server).":  Dubbo,
	"github.com/apache/rocketmq-client-go/v2/consumer.(*pushConsumer).":        Messages,
	"github.com/apache/rocketmq-client-go/v2/consumer.(*defaultPullConsumer).": Messages,
	"github.com/apache/rocketmq-clients/golang/v5.(*defaultSimpleConsumer).":   Messages,
	"github.com/apache/rocketmq-clients/golang/v5.(*defaultPushConsumer).":     Messages,
	"github.com/apache/rocketmq-clients/golang/v5.NewSimpleThreadPool.":        Messages, // the workers of a push consumer, also while it is idle
	"github.com/netresearch/go-cron.(*Cron).run":                               Jobs,
}

// maxGoroutines limits the memory of one search to about 5 MB.
const maxGoroutines = 10_000

// goroutines returns the functions of each distinct stack, with the innermost one first. It returns false if there
// are too many goroutines.
func goroutines() (stacks [][]string, ok bool) {
	count := runtime.NumGoroutine()
	if count > maxGoroutines {
		return nil, false
	}
	const room = 256 // for goroutines that start meanwhile
	records := make([]runtime.StackRecord, count+room)
	if count, ok = runtime.GoroutineProfile(records); !ok {
		return nil, false
	}
	isSeen := map[runtime.StackRecord]bool{}
	for _, record := range records[:count] {
		if !isSeen[record] {
			isSeen[record] = true
			stacks = append(stacks, FunctionNames(record.Stack()))
		}
	}
	return stacks, true
}

// HasGoroutine reports whether the functions of a goroutine match, of which the innermost one is the first. It stops
// the world for a moment.
func HasGoroutine(matches func(functions []string) bool) bool {
	stacks, _ := goroutines()
	return slices.ContainsFunc(stacks, matches)
}

// findRunningLibraries returns the sorted kinds of work for which goroutines run. It returns false if there are too many to search.
func findRunningLibraries() ([]Kind, bool) {
	stacks, ok := goroutines()
	found := map[Kind]bool{}
	for _, function := range slices.Concat(stacks...) {
		for prefix, kind := range libraryFunctions {
			if strings.HasPrefix(function, prefix) {
				found[kind] = true
			}
		}
	}
	return slices.Sorted(maps.Keys(found)), ok
}

// IsRunning reports whether goroutines run for a kind of work. It stops the world for a moment.
func IsRunning(kind Kind) bool {
	kinds, _ := findRunningLibraries()
	return slices.Contains(kinds, kind)
}

// FunctionNames returns the functions of a stack, with the innermost one first.
func FunctionNames(stack []uintptr) (names []string) {
	for frames := runtime.CallersFrames(stack); ; {
		frame, hasMore := frames.Next()
		if names = append(names, frame.Function); !hasMore {
			return names
		}
	}
}
