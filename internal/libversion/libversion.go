// Package libversion tells whether a linked library has a version whose private parts this module
// knows. Code that uses go:linkname, unsafe or unexported fields of a library asks first, and
// leaves an unknown version alone. docs/compatibility.md lists what is lost in that case.
package libversion

import (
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

// EnvTrustedModules is the environment variable that lists modules whose version counts as known, whatever
// it is. It is for forks, and for builds that record no versions.
const EnvTrustedModules = "BLUE_GREEN_TRUSTED_MODULES"

// Library describes a library with private parts. Declare one as a package variable. A test of the
// fallback replaces the variable with a Library that has no KnownVersions.
type Library struct {
	// Module is the module path.
	Module string
	// KnownVersions lists the versions whose private parts are known, such as "v2.3.5".
	KnownVersions []string
	// SampleFunc is any top-level function of the module. The path of its source file reveals the version
	// in binaries whose build information lists no modules, such as test binaries.
	SampleFunc any
	// UnknownVersionImpact says, for the warning, what does not work with an unknown version.
	UnknownVersionImpact string

	checkOnce, warnOnce sync.Once
	linkedVersion       string
	isTrusted           bool
}

// IsKnown reports whether the linked version is one of KnownVersions. A fork, a local directory and a
// version that cannot be determined are unknown, unless [EnvTrustedModules] names the module.
// IsKnown may be called concurrently, and from init.
func (l *Library) IsKnown() bool {
	l.checkOnce.Do(func() {
		info, _ := debug.ReadBuildInfo()
		l.linkedVersion = linkedVersion(l.Module, info, sourceFile(l.SampleFunc))
		l.isTrusted = slices.Contains(value.List(value.Getenv(EnvTrustedModules)), l.Module)
	})
	return l.isTrusted || slices.Contains(l.KnownVersions, l.linkedVersion)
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
			"module", l.Module, "version", l.linkedVersion, "tested", strings.Join(l.KnownVersions, ", "), "effect", l.UnknownVersionImpact)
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
