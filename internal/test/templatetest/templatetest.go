// Package templatetest checks all branches of the panel's templates against the types of their data. Rendering
// finds a wrong field only in the branches that the data takes.
package templatetest

import (
	"html/template"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/jba/templatecheck"
)

var renderCallPattern = regexp.MustCompile(`(?:\.Show\(w, r, [\w.]+, |\.Render\(|\.renderFragment\(|renderTable\(v, )"([a-z-]+)",`)

// Check checks the templates that the package in the current folder renders, and those that they include. data has
// a value of the right type for each name. The test fails if the package renders a template that data lacks.
func Check(t *testing.T, all *template.Template, data map[string]any) {
	t.Helper()
	for name, value := range data {
		if one := all.Lookup(name); one == nil {
			t.Errorf("there is no template %s", name)
		} else if err := templatecheck.CheckHTML(one, value); err != nil {
			t.Error(err)
		}
	}
	files, _ := filepath.Glob("*.go") // the pattern is valid
	for _, file := range files {
		source, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for _, call := range renderCallPattern.FindAllStringSubmatch(string(source), -1) {
			if data[call[1]] == nil && !strings.HasSuffix(file, "_test.go") {
				t.Errorf("%s renders the template %s: add the type of its data to this test", file, call[1])
			}
		}
	}
}
