// Defect: dubbo.Load of v3.3.2 registers a shutdown callback that never returns: it waits for its file
// watcher, which it has counted twice. dubbo-go gives up after 60 s, so each stop takes the whole stop
// limit, and the callbacks after that one never run.
//
// Workaround: an earlier callback runs all later ones except that one, and then blocks. The stop continues
// without dubbo-go, which has nothing else left to do.
//
// Obsolete when: Load no longer adds to watcherWg in addition to GoSafely.

package workaround

import (
	"log/slog"
	"reflect"
	"runtime"
	"slices"
	"strings"

	"dubbo.apache.org/dubbo-go/v3/common/extension"
)

// loaderFunction begins the name of the callback that never returns.
const loaderFunction = "dubbo.apache.org/dubbo-go/v3.Load."

// SkipLoaderCallback must be called before dubbo.Load. The channel is closed when dubbo-go's shutdown is complete
// except for the callback of Load. It stays open in a program that does not call Load.
func SkipLoaderCallback(log *slog.Logger) <-chan struct{} {
	done := make(chan struct{})
	position := extension.GetAllCustomShutdownCallbacks().Len()
	extension.AddCustomShutdownCallback(func() {
		later := shutdownCallbacks()[position+1:]
		if !slices.ContainsFunc(later, isLoaderCallback) {
			return
		}
		for _, callback := range slices.DeleteFunc(later, isLoaderCallback) {
			runCallback(log, callback)
		}
		close(done)
		select {} // dubbo-go would run the callbacks again
	})
	return done
}

func shutdownCallbacks() (all []func()) {
	for e := extension.GetAllCustomShutdownCallbacks().Front(); e != nil; e = e.Next() {
		callback, _ := e.Value.(func())
		all = append(all, callback)
	}
	return all
}

func isLoaderCallback(callback func()) bool {
	return strings.HasPrefix(runtime.FuncForPC(reflect.ValueOf(callback).Pointer()).Name(), loaderFunction)
}

// runCallback recovers a panic, as dubbo-go does.
func runCallback(log *slog.Logger, callback func()) {
	defer func() {
		if p := recover(); p != nil {
			log.Warn("bluegreen: a shutdown callback of dubbo-go has panicked", "panic", p)
		}
	}()
	callback()
}
