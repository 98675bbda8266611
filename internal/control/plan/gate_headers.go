package plan

import (
	"maps"
	"slices"
)

// sideEffects returns the effects of the gate's condition, and the variables of its headers.
func (g *Gate) sideEffects(field string) []Effect {
	all := oneOfSideEffects(field, g.conditionFields())
	for _, name := range slices.Sorted(maps.Keys(g.HeadersFromEnv)) {
		all = append(all, Effect{Field: field + ".headersFromEnv." + name, Variable: g.HeadersFromEnv[name]})
	}
	return all
}

func (g *Gate) validateHeaders(v *validationErrors, field string) {
	for _, name := range slices.Sorted(maps.Keys(g.HeadersFromEnv)) {
		where := field + ".headersFromEnv." + name
		sendsRequests := slices.ContainsFunc(g.sideEffects(field), func(e Effect) bool { return e.URL != "" })
		v.require(sendsRequests, where, textNoRequests)
		v.require(headerNamePattern.MatchString(name), where, textBadHeader, name)
		// The error omits the value, which may be the secret itself.
		v.require(variableNamePattern.MatchString(g.HeadersFromEnv[name]), where, textWantHeaderVariable)
	}
}
