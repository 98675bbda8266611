package sdk

import (
	"encoding/json"
	"fmt"
)

// SectionPart is a [Part] with a section of its own in the [Report]. An adapter defines the type of
// its section, and the operator's side decodes it with [ReadSections].
type SectionPart interface {
	Part
	// Section returns a value that encodes to at most 4 KiB of JSON, or nil. It may be called by
	// several goroutines, must not block, and must not call the Client. The part calls
	// [Client.Recheck] after a change, and the client then sends a report.
	//
	// A value with counters should have a method ChangeKey() string. Then only a new key causes a
	// report; other changes wait for the next one.
	Section() any
}

// SectionFunc makes a function a [SectionPart] that never blocks convergence.
type SectionFunc func() any

// Behind implements [Part]. It returns nil.
func (SectionFunc) Behind(*Channel) []Blocker { return nil }

// Section implements [SectionPart]. It calls f.
func (f SectionFunc) Section() any { return f() }

// ReadSections decodes the sections of the parts that were added under the name. A report without
// such parts has none.
func ReadSections[T any](r *Report, name string) ([]T, error) {
	values := make([]T, len(r.Sections[name]))
	for i, data := range r.Sections[name] {
		if err := json.Unmarshal(data, &values[i]); err != nil {
			return nil, fmt.Errorf("section %s: %w", name, err)
		}
	}
	return values, nil
}

// maxSectionBytes limits the bytes of a section, so that one part cannot make the report too large.
const maxSectionBytes = 4 << 10

// v1ReportSection is a section for which version 1 of the report has a field.
type v1ReportSection interface {
	addToReport(*Report) (changeKey string)
}

// addSections adds the sections of all parts to a report. The result changes when they are worth a
// new report. A section that cannot be sent becomes a problem of the report.
func (c *Client) addSections(r *Report, parts []namedPart) (changeKeys []string) {
	for _, p := range parts {
		s, ok := p.part.(SectionPart)
		if !ok {
			continue
		}
		c.callSafely("part "+p.name, func() {
			key, err := r.addSection(p.name, s.Section())
			if err != nil {
				problem := textSectionOmitted.New(p.name, err)
				key, r.Problems = problem.String(), append(r.Problems, problem)
			}
			changeKeys = append(changeKeys, key)
		})
	}
	return append(changeKeys, c.addLostDocuments(r)...)
}

func (r *Report) addSection(name string, value any) (changeKey string, err error) {
	switch v := value.(type) {
	case nil:
		return "", nil
	case v1ReportSection:
		return v.addToReport(r), nil
	}
	data, err := json.Marshal(value)
	if err != nil {
		return "", err
	}
	if len(data) > maxSectionBytes {
		return "", textSectionSize.NewError(maxSectionBytes)
	}
	if r.Sections == nil {
		r.Sections = map[string][]json.RawMessage{}
	}
	r.Sections[name] = append(r.Sections[name], data)
	if v, ok := value.(interface{ ChangeKey() string }); ok {
		return "key " + v.ChangeKey(), nil // an empty key differs from no section
	}
	return string(data), nil
}
