package crossings

import (
	"encoding/json"
	"fmt"
	"strings"

	"github.com/bluegreen-go/bluegreen/tracing"
)

type jaegerSpan struct {
	TraceID    string `json:"traceID"`
	SpanID     string `json:"spanID"`
	Parent     string `json:"parentSpanID"` // older versions
	Name       string `json:"operationName"`
	References []struct {
		Type   string `json:"refType"`
		SpanID string `json:"spanID"`
	} `json:"references"`
	Tags []jaegerTag `json:"tags"`
	Logs []struct {
		Fields []jaegerTag `json:"fields"`
	} `json:"logs"`
	Process string `json:"processID"`
}

type jaegerTag struct {
	Key   string          `json:"key"`
	Value json.RawMessage `json:"value"`
}

// text returns the value of a tag with text, and "" for other types.
func (t *jaegerTag) text() (text string) {
	_ = json.Unmarshal(t.Value, &text) // the error means that the value is not text
	return text
}

// readJaegerTrace reads a trace in the JSON of Jaeger's API. The names of the services follow the spans.
func (d *decoder) readJaegerTrace() error {
	d.hasKnownFormat = true
	var spans []Span // with the ID of the process as Service
	var processes map[string]struct {
		Service string `json:"serviceName"`
	}
	err := d.readFields(func(name string) error {
		switch name {
		case "processes":
			return d.input.Decode(&processes)
		case "spans":
			return d.input.List(func() error {
				var from jaegerSpan
				if err := d.input.Decode(&from); err != nil {
					return err
				}
				s, err := from.toSpan()
				if spans = append(spans, s.truncated()); len(spans) > maxSpansWithoutService {
					return errSpansWithoutService
				}
				return err
			})
		}
		return d.input.Skip()
	})
	if err != nil {
		return err
	}
	for _, s := range spans {
		s.Service = processes[s.Service].Service
		d.onSpan(s)
	}
	return nil
}

func (from *jaegerSpan) toSpan() (Span, error) {
	s, parent := Span{Service: from.Process, Name: from.Name}, from.Parent
	for _, r := range from.References {
		if r.Type == "CHILD_OF" || r.Type == "FOLLOWS_FROM" && parent == "" {
			parent = r.SpanID
		}
	}
	for _, id := range []struct {
		into []byte
		text string
		what string
	}{{s.Trace[:], from.TraceID, "traceID"}, {s.ID[:], from.SpanID, "spanID"}, {s.Parent[:], parent, "parent"}} {
		digits := 2 * len(id.into)
		if err := readID(id.into, strings.Repeat("0", max(0, digits-len(id.text)))+id.text); err != nil {
			return s, fmt.Errorf("%s %q: %w", id.what, id.text, err)
		}
	}
	for i := range from.Tags {
		key, text := from.Tags[i].Key, from.Tags[i].text()
		s.Consumer = s.Consumer || key == "span.kind" && text == "consumer"
		s.Attribute(key, text)
	}
	for i := range from.Logs {
		var l Left
		event := ""
		for j := range from.Logs[i].Fields {
			f := &from.Logs[i].Fields[j]
			if f.Key == "event" {
				event = f.text()
			}
			l.Attribute(f.Key, f.text())
		}
		if event == tracing.EventCrossing {
			s.Left = append(s.Left, l)
		}
	}
	return s, nil
}
