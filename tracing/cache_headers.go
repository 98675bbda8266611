package tracing

import (
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// makePrivate keeps a response out of shared caches. It returns false and changes nothing if the handler
// lets them reuse the response.
func makePrivate(header http.Header, now time.Time) bool {
	for name, values := range header {
		if len(values) > 0 && invitesProxy(name, values, now) {
			return false
		}
	}
	control := parseDirectives(header["Cache-Control"])
	if control.forbidsStoring() {
		return true
	}
	isFresh := control.has("public") // a cache may then guess a lifetime
	if expires := header.Get("Expires"); expires != "" {
		at, err := http.ParseTime(expires)
		isFresh = err == nil && at.After(now)
	}
	if _, namesPrivateHeaders := control.value("private"); namesPrivateHeaders || control.allowsReuse(isFresh) {
		return false
	}
	control = slices.DeleteFunc(control, func(d string) bool { return strings.EqualFold(d, "public") })
	header.Set("Cache-Control", strings.Join(append(control, "private"), ", "))
	return true
}

// invitesProxy reports whether a header lets a CDN or nginx reuse the response in spite of Cache-Control.
func invitesProxy(name string, values []string, now time.Time) bool {
	switch {
	case name == "X-Accel-Expires":
		text, isAbsolute := strings.CutPrefix(values[0], "@")
		seconds, _ := strconv.ParseInt(text, 10, 64) // nginx ignores other values
		return seconds > 0 && (!isAbsolute || seconds > now.Unix())
	case strings.HasSuffix(name, "-Cache-Control"), name == "Surrogate-Control", name == "Edge-Control":
		control := parseDirectives(values)
		return !control.forbidsStoring() && control.allowsReuse(control.has("public") || control.has("!no-store"))
	}
	return false
}

// directives are the items of a header like Cache-Control.
type directives []string

func parseDirectives(values []string) (ds directives) {
	for d := range strings.SplitSeq(strings.Join(values, ","), ",") {
		if d = strings.TrimSpace(d); d != "" {
			ds = append(ds, d)
		}
	}
	return ds
}

func (ds directives) value(name string) (string, bool) {
	for _, d := range ds {
		if key, value, _ := strings.Cut(d, "="); strings.EqualFold(key, name) {
			return value, true
		}
	}
	return "", false
}

// has reports whether the directive is there without a value.
func (ds directives) has(name string) bool {
	value, ok := ds.value(name)
	return ok && value == ""
}

func (ds directives) forbidsStoring() bool {
	return ds.has("no-store") || ds.has("private") || ds.has("bypass-cache")
}

// allowsReuse reports whether a shared cache may answer without asking. byDefault applies without a lifetime.
func (ds directives) allowsReuse(byDefault bool) bool {
	isPositive := func(lifetime string) bool {
		return strings.ContainsAny(lifetime, "123456789") && lifetime[0] != '-' // CDNs allow units
	}
	if ds.has("no-cache") {
		return false
	}
	if stale, _ := ds.value("stale-while-revalidate"); isPositive(stale) {
		return true
	}
	for _, name := range []string{"cache-maxage", "s-maxage", "max-age"} {
		if lifetime, ok := ds.value(name); ok {
			return isPositive(lifetime)
		}
	}
	return byDefault
}
