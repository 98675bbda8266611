// Package libversion tells whether the private parts of a linked library are as this module expects. Code
// that uses go:linkname, unsafe or unexported fields of a library asks first, and otherwise leaves the
// library alone. docs/reference/process.md lists what is lost in that case.
package libversion

import (
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"runtime"
	"runtime/debug"
	"slices"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// envTrustedModules is the environment variable that lists modules whose version never counts as unsafe. It
// does not override a wrong shape.
const envTrustedModules = "BLUE_GREEN_TRUSTED_MODULES"

// Library describes a library with private parts. Pass it to [Declare]. A test of the
// fallback replaces the variable with the result of [Library.WithOtherShape].
type Library struct {
	// Module is the module path.
	Module string
	// CheckShape returns an error unless the private parts have the expected names and types.
	CheckShape func() error
	// UnsafeVersions lists the versions that must be left alone whatever their shape is.
	UnsafeVersions []string
	// SampleFunc is any top-level function of the module. The path of its source file reveals the version
	// in binaries whose build information lists no modules, such as test binaries.
	SampleFunc any
	// UnknownVersionImpact says, for the warning, what does not work with an unknown version.
	UnknownVersionImpact string

	checkOnce, warnOnce sync.Once
	linkedVersion       string
	obstacle            error // nil: the private parts may be used
}

// WithOtherShape returns a library that is like l, but whose private parts are unknown. It is for tests.
func (l *Library) WithOtherShape() *Library {
	return &Library{
		Module: l.Module, SampleFunc: l.SampleFunc, UnknownVersionImpact: l.UnknownVersionImpact,
		CheckShape: func() error { return errors.New("a test has changed their shape") },
	}
}

// IsKnown reports whether the private parts of the linked version may be used.
// IsKnown may be called concurrently, and from init.
func (l *Library) IsKnown() bool {
	l.checkOnce.Do(func() {
		info, _ := debug.ReadBuildInfo()
		l.linkedVersion = linkedVersion(l.Module, info, sourceFile(l.SampleFunc))
		l.obstacle = l.findObstacle()
	})
	return l.obstacle == nil
}

func (l *Library) findObstacle() error {
	isTrusted := slices.Contains(value.List(value.Getenv(envTrustedModules)), l.Module)
	if !isTrusted && slices.Contains(l.UnsafeVersions, l.linkedVersion) {
		return errors.New("they are known to be unsafe with this version")
	}
	return l.CheckShape()
}

// IsKnownOrWarn is like IsKnown, but logs a warning the first time that it returns false. A nil log
// means [slog.Default].
func (l *Library) IsKnownOrWarn(log *slog.Logger) bool {
	if l.IsKnown() {
		return true
	}
	l.warnOnce.Do(func() {
		if log == nil {
			log = slog.Default()
		}
		log.Warn("bluegreen: untested library version; workarounds that depend on the library's internals are disabled (see docs/compatibility.md)",
			"module", l.Module, "version", l.linkedVersion, "reason", l.obstacle, "effect", l.UnknownVersionImpact)
	})
	return false
}

// linkedVersion returns the version of the module, or a text that says why it has no released
// version. info may be nil. file is the path of one of the module's source files at build time.
func linkedVersion(module string, info *debug.BuildInfo, file string) string {
	if info != nil {
		for _, dep := range info.Deps {
			switch {
			case dep.Path != module:
			case dep.Replace == nil:
				return dep.Version
			case dep.Replace.Path == module:
				return dep.Replace.Version
			default:
				return fmt.Sprintf("replaced by module %s %s", dep.Replace.Path, dep.Replace.Version)
			}
		}
	}
	// In the module cache, and with -trimpath, the directory of a module is "path@version".
	if _, rest, ok := strings.Cut("/"+file, "/"+module+"@"); ok {
		version, _, _ := strings.Cut(rest, "/")
		return version
	}
	return "unknown (not recorded in the binary)"
}

// sourceFile returns the path of the file that defines fn, or "" if fn is not a function.
func sourceFile(fn any) string {
	v := reflect.ValueOf(fn)
	if v.Kind() != reflect.Func {
		return ""
	}
	f := runtime.FuncForPC(v.Pointer())
	if f == nil {
		return ""
	}
	file, _ := f.FileLine(f.Entry())
	return file
}
