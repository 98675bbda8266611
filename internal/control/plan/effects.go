package plan

import (
	"fmt"
	"maps"
	"slices"
)

// Effect is one thing that the process which runs a plan does with its own rights. At most one of
// Command, URL and Variable is set. If none is set, the field may have any effect.
type Effect struct {
	Field    string // where the plan requests it, such as gates[0].command
	Command  string // a shell command that the process executes
	URL      string // a URL that the process requests; it may contain placeholders
	Variable string // an environment variable that the process reads and sends
}

// Effects returns all effects of the plan. Stages, and an invalid gate or deployment, may have any
// effect.
func (p *Plan) Effects() []Effect {
	all := p.Deploy.Effects()
	for i := range p.Gates {
		all = append(all, p.Gates[i].sideEffects(fmt.Sprintf("gates[%d]", i))...)
	}
	for i := range p.Notify {
		all = append(all, p.Notify[i].sideEffects(fmt.Sprintf("notify[%d]", i))...)
	}
	if len(p.Config) > 0 {
		all = append(all, Effect{Field: "config"})
	}
	if len(p.Stages) > 0 {
		all = append(all, Effect{Field: "stages"})
	}
	return all
}

// Effects returns the effects of the deployment.
func (d Deploy) Effects() []Effect { return oneOfSideEffects("deploy", d.methodFields()) }

// Effects returns the effects of the gate. Their fields begin with "gate".
func (g *Gate) Effects() []Effect { return g.sideEffects("gate") }

// Effects returns the effects of the receiver. Their fields begin with "notify".
func (n *Notify) Effects() []Effect { return n.sideEffects("notify") }

// IsHarmless reports whether the plan has no [Plan.Effects]: the process that runs it executes no
// command, sends no request and reads no environment variable for it.
func (p *Plan) IsHarmless() bool { return len(p.Effects()) == 0 }

// oneOfSideEffects returns the effects of the one field that is set.
func oneOfSideEffects[T settings](field string, all []oneOfField[T]) []Effect {
	set := slices.DeleteFunc(all, func(c oneOfField[T]) bool { return !c.isSet })
	if len(set) != 1 {
		return []Effect{{Field: field}}
	}
	return set[0].value.sideEffects(field + "." + set[0].name)
}

func (n *Notify) sideEffects(field string) (all []Effect) {
	if n.URL != "" || n.URLFromEnv == "" {
		all = URL(n.URL).sideEffects(field + ".url")
	}
	variables := map[string]string{"urlFromEnv": n.URLFromEnv, "secretFromEnv": n.SecretFromEnv}
	for header, name := range n.HeadersFromEnv {
		variables["headersFromEnv."+header] = name
	}
	for _, key := range slices.Sorted(maps.Keys(variables)) {
		if variables[key] != "" {
			all = append(all, Effect{Field: field + "." + key, Variable: variables[key]})
		}
	}
	return all
}
