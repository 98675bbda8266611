// Package attributes looks up the attributes of a request by the names that rules use.
package attributes

import "strings"

// Get returns the value of the attribute name. A name without a colon is the name of a header or
// an attachment and matches in any case, because HTTP and triple change the case and the dubbo
// protocol does not. An exact match takes precedence. Otherwise the first matching key in string
// order counts. Names with a colon, such as cookie:city, must match exactly.
func Get[V any](values map[string]V, name string) (value V, ok bool) {
	if value, ok = values[name]; ok || strings.Contains(name, ":") {
		return value, ok
	}
	first := ""
	for key, v := range values {
		if strings.EqualFold(key, name) && (!ok || key < first) {
			first, value, ok = key, v, true
		}
	}
	return value, ok
}
