package manual

import (
	"flag"
	"fmt"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/batch"
	"github.com/bluegreen-go/bluegreen/internal/input/fields"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var update = flag.Bool("update", false, "write docs/fields.md and docs/schema")

const (
	fieldsDocPath = "../../../docs/fields.md"
	beginMarker   = "<!-- fields: written by go test ./internal/test/manual -update -->"
	endMarker     = "<!-- end of fields -->"
)

// goField is a field of a Go type.
type goField struct {
	name     string
	goType   reflect.Type
	inputTag string // the struct tag that package fields reads
}

// yamlFields returns the fields that a mapping of a type may contain, in the order of the code.
func yamlFields(t reflect.Type) (all []goField) {
	for f := range t.Fields() {
		name, _, _ := strings.Cut(f.Tag.Get("yaml"), ",")
		if f.IsExported() && name != "-" {
			all = append(all, goField{name, f.Type, f.Tag.Get("input")})
		}
	}
	return all
}

// typeName returns the type of a field for the page. If the type has its own table, the name is a
// link.
func typeName(k goField) string {
	t := k.goType
	for t.Kind() == reflect.Pointer {
		t = t.Elem()
	}
	switch t {
	case reflect.TypeFor[time.Duration]():
		if k.inputTag == "auto" {
			return "duration or `auto`"
		}
		return "duration"
	case reflect.TypeFor[time.Time]():
		return "time"
	case reflect.TypeFor[plan.Percent]():
		return "percent"
	case reflect.TypeFor[plan.Percents]():
		return "list of percent, or a name"
	case reflect.TypeFor[batch.Size]():
		return "number or percent"
	case reflect.TypeFor[batch.Sizes]():
		return "list of number or percent"
	case reflect.TypeFor[sdk.Color]():
		return "colour"
	}
	for _, s := range sections {
		if s.goType == t {
			return fmt.Sprintf("[%s](#%s)", strings.ToLower(s.title), anchor(s.title))
		}
	}
	switch t.Kind() {
	case reflect.String:
		return "text"
	case reflect.Bool:
		return "true or false"
	case reflect.Float64, reflect.Int:
		if k.inputTag == "percent" {
			return "percent"
		}
		return "number"
	case reflect.Slice:
		return "list of " + typeName(goField{goType: t.Elem()})
	case reflect.Map:
		return "map to " + typeName(goField{goType: t.Elem()})
	}
	panic("no name for " + t.String())
}

func anchor(title string) string { return strings.ReplaceAll(strings.ToLower(title), " ", "-") }

// formatDefault returns a default value in the form that an operator would type.
func formatDefault(v any) string {
	switch v := v.(type) {
	case nil:
		return ""
	case string:
		return v
	case time.Duration:
		text := v.String()
		if short, ok := strings.CutSuffix(text, "m0s"); ok {
			text = short + "m"
		}
		return text
	}
	return fmt.Sprint(v)
}

func (s *section) markdown() string {
	level := "###"
	if strings.HasPrefix(s.intro, "The file of") {
		level = "##"
	}
	var b strings.Builder
	fmt.Fprintf(&b, "%s %s\n\n", level, s.title)
	if s.intro != "" {
		fmt.Fprintf(&b, "%s\n\n", s.intro)
	}
	b.WriteString("| field | type | default | example | meaning |\n|---|---|---|---|---|\n")
	for _, k := range yamlFields(s.goType) {
		a := s.fields[k.name]
		text := a.text
		if len(a.allowedValues) > 1 {
			text += ": `" + strings.Join(a.allowedValues, "`, `") + "`"
		}
		fmt.Fprintf(&b, "| `%s` | %s | %s | `%s` | %s |\n", k.name, typeName(k), formatDefault(a.defaultValue), strings.ReplaceAll(a.example, "|", `\|`), text)
	}
	return b.String() + "\n"
}

// TestFieldsPageMatchesTypes compares the page with the Go types.
func TestFieldsPageMatchesTypes(t *testing.T) {
	want := beginMarker + "\n\n"
	for i := range sections {
		s := &sections[i]
		names := []string{}
		for _, k := range yamlFields(s.goType) {
			names = append(names, k.name)
			if s.fields[k.name].text == "" {
				t.Errorf("%s: %s is not described in texts_test.go", s.title, k.name)
			}
		}
		for name := range s.fields {
			if !slices.Contains(names, name) {
				t.Errorf("%s: there is no field %s", s.title, name)
			}
		}
		want += s.markdown()
	}
	checkFileSection(t, fieldsDocPath, beginMarker, want+endMarker, endMarker)
}

// checkFileSection compares a part of a file with its expected content. With -update it writes the part.
func checkFileSection(t *testing.T, file, begin, want, end string) {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(text), begin)
	_, after, closed := strings.Cut(rest, end)
	if !ok || !closed {
		t.Fatalf("%s: want the lines %q and %q", file, begin, end)
	}
	checkFile(t, file, string(text), before+want+after)
}

// checkFile compares a file with its expected content. With -update it writes the file.
func checkFile(t *testing.T, file, is, want string) {
	t.Helper()
	if is == want {
		return
	}
	if !*update {
		t.Errorf("%s is out of date: go test ./internal/test/manual -update", file)
		return
	}
	if err := os.WriteFile(file, []byte(want), 0o644); err != nil {
		t.Fatal(err)
	}
}

// TestFieldExamplesParse checks that the command can read each example as the value of its field.
func TestFieldExamplesParse(t *testing.T) {
	for _, s := range sections {
		for name, a := range s.fields {
			text := name + ": " + a.example + "\n"
			if _, problems := fields.Read(text, reflect.New(s.goType).Interface(), fields.Mode{Strict: true, Typed: true}); len(problems) > 0 {
				t.Errorf("%s: %s: %v", s.title, strings.TrimSpace(text), problems[0])
			}
		}
	}
}

// TestRequiredFieldsOfAPlan checks that a plan is refused without any one of its required fields,
// and accepted without all others.
func TestRequiredFieldsOfAPlan(t *testing.T) {
	top := sections[0].fields
	needed := func(a fieldDoc) bool { return a.defaultValue == required || a.defaultValue == requiredPerStage }
	minimal := func(without string) string {
		var b strings.Builder
		for name, a := range top {
			if needed(a) && name != without {
				fmt.Fprintf(&b, "%s: %s\n", name, a.example)
			}
		}
		return b.String()
	}
	if _, err := plan.Parse(minimal("")); err != nil {
		t.Errorf("all that is required is not enough: %v", err)
	}
	for name, a := range top {
		if !needed(a) {
			continue
		}
		if _, err := plan.Parse(minimal(name)); err == nil {
			t.Errorf("a plan without %s is read: it is not required", name)
		}
	}
}
