package docs

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// configuration is the page that must contain all variables and options.
const configuration = "docs/configuration.md"

// optionPackages lists the packages with options and settings for the page.
var optionPackages = []string{".", "sdk", "registry", "rpc", "tracing", "mq", "mq/rmq", "mq/rmq5", "sdk/line", "job"}

// ourVariable matches the variables of the product. Those of the tests begin with BLUEGREEN_. A
// name that ends in _ is a common prefix of several variables.
var ourVariable = regexp.MustCompile(`\bBLUE_GREEN_[A-Z_]*[A-Z]\b`)

// TestConfigurationVariables compares the variables on the page with those in the code and
// manifests of the product, in both directions.
func TestConfigurationVariables(t *testing.T) {
	onPage := set(ourVariable.FindAllString(page(t), -1))
	compare(t, "variable", onPage, productVariables(t))
}

// productVariables returns the variables in all code, scripts and manifests, without tests.
func productVariables(t *testing.T) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err == nil && d.IsDir() && slices.Contains([]string{".git", "integration", "benchmarks"}, d.Name()) {
			return fs.SkipDir
		}
		if err != nil || d.IsDir() || strings.HasSuffix(path, "_test.go") || strings.Contains(path, "testdata") {
			return err
		}
		if !slices.Contains([]string{".go", ".sh", ".yaml"}, filepath.Ext(path)) {
			return nil
		}
		b, err := os.ReadFile(path)
		maps.Copy(found, set(ourVariable.FindAllString(string(b), -1)))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// option matches an option on the page.
var option = regexp.MustCompile("`(With(?:out)?[A-Z]\\w*)`")

// TestConfigurationOptions compares the options on the page with the exported ones.
func TestConfigurationOptions(t *testing.T) {
	onPage := map[string]bool{}
	pkg := ""
	for line := range strings.Lines(section(t, "## Options")) {
		cells := strings.Split(line, "|")
		if len(cells) < 4 {
			continue
		}
		if name := strings.Trim(cells[1], " `"); name != "" {
			pkg = name
		}
		for _, m := range option.FindAllStringSubmatch(cells[2], -1) {
			onPage[pkg+"."+m[1]] = true
		}
	}
	inCode := map[string]bool{}
	for _, pkg := range optionPackages {
		for name := range exported(t, pkg, "With") {
			if pkg == "." {
				name = "bluegreen." + name
			} else {
				name = pkg + "." + name
			}
			inCode[name] = true
		}
	}
	compare(t, "option", onPage, inCode)
}

// TestConfigurationFields checks that the page contains the fields of the types that describe the
// connection to Nacos.
func TestConfigurationFields(t *testing.T) {
	text := page(t)
	fields := map[string]bool{}
	for name := range fieldsOf(t, "sdk/nacos", "Config") {
		if name != "TLS" && name != "Logger" {
			fields[name] = true
		}
	}
	for _, name := range []string{"Enable", "CaFile", "CertFile", "KeyFile", "TrustAll"} {
		fields["TLS."+name] = true
	}
	for name := range fieldsOf(t, "rpc", "Registry") {
		fields[name] = true
	}
	for name := range fields {
		if !strings.Contains(text, "`"+name+"`") {
			t.Errorf("%s does not name the field %s", configuration, name)
		}
	}
}

// compare reports names that only the page or only the code contains.
func compare(t *testing.T, kind string, onPage, inCode map[string]bool) {
	t.Helper()
	if len(inCode) == 0 {
		t.Errorf("no %s in the code: does the test look at the right place?", kind)
	}
	for _, problem := range differences(onPage, inCode) {
		t.Errorf("%s %s", kind, problem)
	}
}

func differences(onPage, inCode map[string]bool) (out []string) {
	for _, name := range slices.Sorted(maps.Keys(inCode)) {
		if !onPage[name] {
			out = append(out, name+" is missing in "+configuration)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(onPage)) {
		if !inCode[name] {
			out = append(out, name+" is in "+configuration+", but not in the code")
		}
	}
	return out
}

func TestDifferences(t *testing.T) {
	got := differences(map[string]bool{"a": true, "b": true}, map[string]bool{"b": true, "c": true})
	if len(got) != 2 || !strings.HasPrefix(got[0], "c is missing") || !strings.HasPrefix(got[1], "a is in") {
		t.Errorf("differences = %q", got)
	}
}

func set(names []string) map[string]bool {
	out := map[string]bool{}
	for _, n := range names {
		out[n] = true
	}
	return out
}

func page(t *testing.T) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(root, configuration))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// section returns the text below a heading.
func section(t *testing.T, heading string) string {
	t.Helper()
	_, after, found := strings.Cut(page(t), "\n"+heading+"\n")
	if !found {
		t.Fatalf("%s has no heading %q", configuration, heading)
	}
	text, _, _ := strings.Cut(after, "\n## ")
	return text
}

// files parses the files of a package, without tests.
func files(t *testing.T, pkg string) (out []*ast.File) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(root, pkg, "*.go"))
	if err != nil {
		t.Fatal(err)
	}
	for _, path := range paths {
		if strings.HasSuffix(path, "_test.go") {
			continue
		}
		f, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		out = append(out, f)
	}
	return out
}

// exported returns the functions of a package with a prefix.
func exported(t *testing.T, pkg, prefix string) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	for _, f := range files(t, pkg) {
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Recv == nil && strings.HasPrefix(fn.Name.Name, prefix) {
				found[fn.Name.Name] = true
			}
		}
	}
	return found
}

// fieldsOf returns the fields of a struct.
func fieldsOf(t *testing.T, pkg, name string) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	for _, f := range files(t, pkg) {
		ast.Inspect(f, func(n ast.Node) bool {
			spec, ok := n.(*ast.TypeSpec)
			if !ok || spec.Name.Name != name {
				return true
			}
			structure, ok := spec.Type.(*ast.StructType)
			if !ok {
				return false
			}
			for _, field := range structure.Fields.List {
				for _, id := range field.Names {
					found[id.Name] = true
				}
			}
			return false
		})
	}
	if len(found) == 0 {
		t.Fatalf("%s has no structure %s", pkg, name)
	}
	return found
}
