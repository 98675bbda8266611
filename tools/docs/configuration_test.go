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

// configurationPage is the page that must contain all variables and options.
const configurationPage = "docs/configuration.md"

// optionPackages lists the packages with options and settings for the page.
var optionPackages = []string{".", "sdk", "registry", "rpc", "tracing", "mq", "mq/rmq", "mq/rmq5", "sdk/line", "job"}

// productVariablePattern matches the variables of the product. Those of the tests begin with BLUEGREEN_. A
// name that ends in _ is a common prefix of several variables.
var productVariablePattern = regexp.MustCompile(`\bBLUE_GREEN_[A-Z_]*[A-Z]\b`)

// TestConfigurationPageListsAllVariables compares the variables on the page with those in the code and
// manifests of the product, in both directions.
func TestConfigurationPageListsAllVariables(t *testing.T) {
	onPage := toSet(productVariablePattern.FindAllString(readConfigurationPage(t), -1))
	checkPageMatchesCode(t, "variable", onPage, productVariables(t))
}

// productVariables returns the variables in all code, scripts and manifests, without tests.
func productVariables(t *testing.T) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	err := filepath.WalkDir(repositoryRoot, func(path string, d fs.DirEntry, err error) error {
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
		maps.Copy(found, toSet(productVariablePattern.FindAllString(string(b), -1)))
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return found
}

// optionPattern matches an option on the page.
var optionPattern = regexp.MustCompile("`(With(?:out)?[A-Z]\\w*)`")

// TestConfigurationPageListsAllOptions compares the options on the page with the exported ones.
func TestConfigurationPageListsAllOptions(t *testing.T) {
	onPage := map[string]bool{}
	pkg := ""
	for line := range strings.Lines(readConfigurationSection(t, "## Options")) {
		cells := strings.Split(line, "|")
		if len(cells) < 4 {
			continue
		}
		if name := strings.Trim(cells[1], " `"); name != "" {
			pkg = name
		}
		for _, m := range optionPattern.FindAllStringSubmatch(cells[2], -1) {
			onPage[pkg+"."+m[1]] = true
		}
	}
	inCode := map[string]bool{}
	for _, pkg := range optionPackages {
		for name := range functionsWithPrefix(t, pkg, "With") {
			if pkg == "." {
				name = "bluegreen." + name
			} else {
				name = pkg + "." + name
			}
			inCode[name] = true
		}
	}
	checkPageMatchesCode(t, "option", onPage, inCode)
}

// TestConfigurationPageListsNacosFields checks that the page contains the fields of the types that describe the
// connection to Nacos.
func TestConfigurationPageListsNacosFields(t *testing.T) {
	text := readConfigurationPage(t)
	fields := map[string]bool{}
	for name := range structFieldNames(t, "sdk/nacos", "Config") {
		if name != "TLS" && name != "Logger" {
			fields[name] = true
		}
	}
	for _, name := range []string{"Enable", "CaFile", "CertFile", "KeyFile", "TrustAll"} {
		fields["TLS."+name] = true
	}
	for name := range structFieldNames(t, "rpc", "Registry") {
		fields[name] = true
	}
	for name := range fields {
		if !strings.Contains(text, "`"+name+"`") {
			t.Errorf("%s does not name the field %s", configurationPage, name)
		}
	}
}

// checkPageMatchesCode reports names that only the page or only the code contains.
func checkPageMatchesCode(t *testing.T, kind string, onPage, inCode map[string]bool) {
	t.Helper()
	if len(inCode) == 0 {
		t.Errorf("no %s in the code: does the test look at the right place?", kind)
	}
	for _, problem := range describeMismatches(onPage, inCode) {
		t.Errorf("%s %s", kind, problem)
	}
}

func describeMismatches(onPage, inCode map[string]bool) (out []string) {
	for _, name := range slices.Sorted(maps.Keys(inCode)) {
		if !onPage[name] {
			out = append(out, name+" is missing in "+configurationPage)
		}
	}
	for _, name := range slices.Sorted(maps.Keys(onPage)) {
		if !inCode[name] {
			out = append(out, name+" is in "+configurationPage+", but not in the code")
		}
	}
	return out
}

func TestDescribeMismatches(t *testing.T) {
	got := describeMismatches(map[string]bool{"a": true, "b": true}, map[string]bool{"b": true, "c": true})
	if len(got) != 2 || !strings.HasPrefix(got[0], "c is missing") || !strings.HasPrefix(got[1], "a is in") {
		t.Errorf("differences = %q", got)
	}
}

func toSet(names []string) map[string]bool {
	out := map[string]bool{}
	for _, n := range names {
		out[n] = true
	}
	return out
}

func readConfigurationPage(t *testing.T) string {
	t.Helper()
	b, err := os.ReadFile(filepath.Join(repositoryRoot, configurationPage))
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

// readConfigurationSection returns the text below a heading.
func readConfigurationSection(t *testing.T, heading string) string {
	t.Helper()
	_, after, found := strings.Cut(readConfigurationPage(t), "\n"+heading+"\n")
	if !found {
		t.Fatalf("%s has no heading %q", configurationPage, heading)
	}
	text, _, _ := strings.Cut(after, "\n## ")
	return text
}

// parsePackageFiles parses the files of a package, without tests.
func parsePackageFiles(t *testing.T, pkg string) (out []*ast.File) {
	t.Helper()
	paths, err := filepath.Glob(filepath.Join(repositoryRoot, pkg, "*.go"))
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

// functionsWithPrefix returns the functions of a package with a prefix.
func functionsWithPrefix(t *testing.T, pkg, prefix string) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	for _, f := range parsePackageFiles(t, pkg) {
		for _, d := range f.Decls {
			if fn, ok := d.(*ast.FuncDecl); ok && fn.Recv == nil && strings.HasPrefix(fn.Name.Name, prefix) {
				found[fn.Name.Name] = true
			}
		}
	}
	return found
}

// structFieldNames returns the fields of a struct.
func structFieldNames(t *testing.T, pkg, name string) map[string]bool {
	t.Helper()
	found := map[string]bool{}
	for _, f := range parsePackageFiles(t, pkg) {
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
