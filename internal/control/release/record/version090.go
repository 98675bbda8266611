package record

import (
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This file keeps a record readable and writable for the commands of version 0.9.0.

// apiVersion returns the apiVersion of the record. Version 0.9.0 computes the same suffix, and refuses a record with
// another one. Stored records have it too. So no case may change.
func (r *Record) apiVersion() string {
	switch {
	case r.State.Over():
		return sdk.APIVersion
	case r.hasConfigMark():
		return sdk.APIVersion + ".3"
	case r.State.route() == restoringReversed, r.BeginsWith != sdk.Neutral:
		return sdk.APIVersion + ".2"
	case r.State.route().restoresSecond(), r.Replaces != nil:
		return sdk.APIVersion + ".1"
	}
	return sdk.APIVersion
}

// hasConfigMark reports whether the apiVersion says that the plan releases configuration.
func (r *Record) hasConfigMark() bool {
	if !r.plan.Deploy.Manual && r.getsEnvelopeIn090() {
		return r.HasConfig()
	}
	if r.HasConfig() || len(r.plan.Config) > 0 {
		return true
	}
	if r.Stage == "" {
		return false
	}
	whole, err := plan.Parse(r.Plan)
	return err == nil && (whole.Config != nil || slices.ContainsFunc(whole.Stages, func(s plan.Stage) bool { return s.Config != nil }))
}

// getsEnvelopeIn090 reports whether version 0.9.0 stores the plan in an [envelope].
func (r *Record) getsEnvelopeIn090() bool {
	if strings.Contains(r.Plan, envelopePrefix) {
		return true
	}
	if r.Stage == "" {
		return hasVersionsOrHeaders(&r.plan.Deploy, r.plan.Gates)
	}
	whole, err := plan.Parse(r.Plan)
	if err != nil {
		return false
	}
	return hasVersionsOrHeaders(&whole.Deploy, whole.Gates) || slices.ContainsFunc(whole.Stages, func(s plan.Stage) bool { return hasVersionsOrHeaders(s.Deploy, s.Gates) })
}

func hasVersionsOrHeaders(deploy *plan.Deploy, gates []plan.Gate) bool {
	listsVersions := deploy != nil && deploy.Versions != nil
	return listsVersions || slices.ContainsFunc(gates, func(g plan.Gate) bool { return g.HeadersFromEnv != nil })
}

// bytesThat090Adds estimates by how much the document grows when version 0.9.0 writes it. That version adds one of the
// [planCopies] for each group of newer fields, and puts the [envelope] into each copy.
func (r *Record) bytesThat090Adds() int {
	const bytesPerLine = 8 // of indentation and quoting
	text := r.storedPlan.text
	has := func(field string) bool { return strings.Contains(text, field) }
	copies, size := 1, len(text)+bytesPerLine*strings.Count(text, "\n")
	for _, fields := range [][]string{{"optionalReferences"}, {"traceURL", "answer"}, {"witness"}, {"finalHold"}} {
		if slices.ContainsFunc(fields, has) {
			copies++
		}
	}
	if r.getsEnvelopeIn090() {
		standIn := len(text)
		for _, version := range r.plan.Deploy.Versions {
			standIn -= len(version)
		}
		if has("optionalReferences") {
			size *= 2
		}
		const maxCopiedBytes = 18 << 10 // 16 KiB in 0.9.0, and a margin
		if standIn <= maxCopiedBytes || r.hasConfigMark() {
			copies++
		}
		size += max(0, standIn) * 4 / 3 // with its indentation
	}
	return copies*size - len(text)
}

// withoutWitness removes verify.witness from a plan and its stages, which saves one copy in version 0.9.0.
func withoutWitness(text string) string {
	var root yaml.Node
	if yaml.Unmarshal([]byte(text), &root) != nil {
		return text
	}
	inPlan, inStage := removeField(&root, []string{"verify", "witness"}), removeField(&root, []string{"stages", "verify", "witness"})
	if shorter, err := sdk.Render(&root); err == nil && (inPlan || inStage) {
		return shorter
	}
	return text
}

// removeField removes the field at a path, and reports whether it has found one. It looks into each item of a list.
func removeField(n *yaml.Node, path []string) (found bool) {
	if len(path) == 0 {
		return false
	}
	name, rest := path[0], path[1:] //nolint:gosec // the length is checked above
	for i, child := range n.Content {
		switch isKey := i%2 == 0; {
		case n.Kind != yaml.MappingNode:
			found = removeField(child, path) || found
		case isKey && child.Value == "<<":
			found = removeField(n.Content[i+1], path) || found
		case !isKey || child.Value != name:
			continue
		case len(rest) > 0:
			return removeField(n.Content[i+1], rest) || found
		default:
			n.Content = slices.Delete(n.Content, i, i+2)
			return true
		}
	}
	return found
}
