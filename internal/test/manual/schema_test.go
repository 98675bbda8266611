package manual

import (
	"encoding/json"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/batch"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// jsonObject is a part of a JSON Schema.
type jsonObject map[string]any

// Patterns of the texts that the command accepts.
const (
	durationPattern = `^\s*([0-9.]+\s*[A-Za-zµμ秒分钟小时天]+\s*)+$`
	percentPattern  = `^\s*[0-9]+(\.[0-9]{1,2})?\s*%?\s*$`
	sizePattern     = `^\s*[0-9]+\s*%?\s*$`
)

// textSchema returns the schema of a text field. YAML reads unquoted texts such as 2 or 2.3 as numbers.
func textSchema() jsonObject { return jsonObject{"type": []string{"string", "number", "boolean"}} }

func anyOfSchema(all ...jsonObject) jsonObject { return jsonObject{"anyOf": all} }

// listSchema returns the schema of a list. The command also accepts a single value for a list of one.
func listSchema(item jsonObject) jsonObject {
	return anyOfSchema(jsonObject{"type": "array", "items": item}, item)
}

func percentSchema() jsonObject {
	return anyOfSchema(jsonObject{"type": "number", "minimum": 0, "maximum": 100}, jsonObject{"type": "string", "pattern": percentPattern})
}

func sizeSchema() jsonObject {
	return anyOfSchema(jsonObject{"type": "integer", "minimum": 0}, jsonObject{"type": "string", "pattern": sizePattern})
}

// fieldSchema returns the schema of a field.
func fieldSchema(k goField, oneOf []string) jsonObject {
	t := k.goType
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch t {
	case reflect.TypeFor[time.Duration]():
		if k.inputTag == "auto" {
			return anyOfSchema(jsonObject{"const": "auto"}, fieldSchema(goField{goType: t}, nil))
		}
		return anyOfSchema(jsonObject{"type": "string", "pattern": durationPattern}, jsonObject{"const": 0})
	case reflect.TypeFor[time.Time]():
		return jsonObject{"type": "string"}
	case reflect.TypeFor[plan.Percent]():
		return percentSchema()
	case reflect.TypeFor[plan.Percents]():
		return anyOfSchema(jsonObject{"enum": []string{"doubling", "fifths"}}, listSchema(percentSchema()))
	case reflect.TypeFor[batch.Size]():
		return sizeSchema()
	case reflect.TypeFor[batch.Sizes]():
		return anyOfSchema(jsonObject{"enum": []string{"doubling"}}, listSchema(sizeSchema()))
	case reflect.TypeFor[sdk.Color]():
		return jsonObject{"enum": oneOf}
	}
	for _, s := range sections {
		if s.goType == t {
			return jsonObject{"$ref": "#/$defs/" + anchor(s.title)}
		}
	}
	switch t.Kind() {
	case reflect.String:
		if len(oneOf) > 0 {
			return jsonObject{"enum": oneOf}
		}
		return textSchema()
	case reflect.Bool:
		return jsonObject{"type": "boolean"}
	case reflect.Int:
		if k.inputTag != "percent" {
			return jsonObject{"type": "integer"}
		}
		return percentSchema()
	case reflect.Float64:
		if k.inputTag != "percent" {
			return jsonObject{"type": "number"}
		}
		return percentSchema()
	case reflect.Slice:
		item := fieldSchema(goField{goType: t.Elem()}, oneOf)
		if t.Elem().Kind() == reflect.String {
			return listSchema(item)
		}
		return jsonObject{"type": "array", "items": item}
	case reflect.Map:
		return jsonObject{"type": "object", "additionalProperties": fieldSchema(goField{goType: t.Elem()}, nil)}
	}
	panic("no schema for " + t.String())
}

// stripMarkdown removes the Markdown marks from a text.
func stripMarkdown(markdown string) string { return strings.ReplaceAll(markdown, "`", "") }

func (s *section) schema() jsonObject {
	properties, needed := jsonObject{}, []string{}
	for _, k := range yamlFields(s.goType) {
		a := s.fields[k.name]
		p := fieldSchema(k, a.allowedValues)
		p["description"] = stripMarkdown(a.text)
		if d := formatDefault(a.defaultValue); a.defaultValue == required {
			needed = append(needed, k.name)
		} else if d != "" && d != "false" {
			p["description"] = stripMarkdown(a.text + " (default: " + d + ")")
		}
		properties[k.name] = p
	}
	o := jsonObject{"type": "object", "additionalProperties": false, "properties": properties}
	if len(needed) > 0 {
		o["required"] = needed
	}
	return o
}

// schemaTitles lists the files that have a schema, by the name of the schema.
var schemaTitles = map[string]string{"plan": "Plan", "gray": "Gray rules", "lane": "Conditions of a lane", "version-sets": "Rules of version sets"}

// collectDefinitions adds all sections to defs that o refers to.
func collectDefinitions(defs jsonObject, o jsonObject) {
	for _, v := range o {
		switch v := v.(type) {
		case jsonObject:
			collectDefinitions(defs, v)
		case []jsonObject:
			for _, one := range v {
				collectDefinitions(defs, one)
			}
		case string:
			name, ok := strings.CutPrefix(v, "#/$defs/")
			if !ok || defs[name] != nil {
				continue
			}
			for i := range sections {
				if anchor(sections[i].title) == name {
					def := sections[i].schema()
					defs[name] = def
					collectDefinitions(defs, def)
				}
			}
		}
	}
}

// TestSchemasMatchTypes compares the JSON Schemas with the Go types. tools/docs checks the examples of the
// manual against the schemas.
func TestSchemasMatchTypes(t *testing.T) {
	for name, title := range schemaTitles {
		root := jsonObject{"$ref": "#/$defs/" + anchor(title)}
		defs := jsonObject{}
		collectDefinitions(defs, root)
		root["$schema"], root["title"], root["$defs"] = "https://json-schema.org/draft/2020-12/schema", "bluegreen: "+strings.ToLower(title), defs
		want, err := json.MarshalIndent(root, "", "  ")
		if err != nil {
			t.Fatal(err)
		}
		file := "../../../docs/schema/" + name + ".json"
		is, err := os.ReadFile(file)
		if err != nil && !*update {
			t.Fatal(err)
		}
		checkFile(t, file, string(is), string(want)+"\n")
	}
}
