package messagetest

import (
	"go/ast"
	"go/token"
	"go/types"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

func TestEachCodeHasOneText(t *testing.T) {
	all := Declared(t)
	if !slices.Contains(all, message.AboutChannel) {
		t.Errorf("%q is not found", message.AboutChannel.Code)
	}
	for i := 1; i < len(all); i++ {
		if all[i].Code == all[i-1].Code {
			t.Errorf("%s is declared with %q and with %q", all[i].Code, all[i-1].English, all[i].English)
		}
	}
}

// go vet checks the arguments of fmt.Errorf, but not those of a format in a variable.
func TestCallsHaveTheArgumentsOfTheirFormats(t *testing.T) {
	s, err := loadSources()
	if err != nil {
		t.Fatal(err)
	}
	dirOf := func(file *ast.File) string { return filepath.Dir(s.positions.Position(file.Pos()).Filename) }
	formats := map[string]message.Format{} // by "FOLDER NAME", and by "PACKAGE.NAME"
	for _, file := range s.files {
		for name, value := range findValues(file, token.VAR) {
			if f, isDeclaration, _ := s.readDeclaration(file, value); isDeclaration {
				formats[dirOf(file)+" "+name], formats[file.Name.Name+"."+name] = f, f
			}
		}
	}
	count := 0
	for _, file := range s.files {
		for node := range ast.Preorder(file) {
			name, args := splitCall(node)
			if !strings.Contains(name, ".") {
				name = dirOf(file) + " " + name
			}
			if f, isKnown := formats[name]; isKnown {
				if count++; len(args) != f.NumArgs() {
					t.Errorf("%s: got %d arguments for %q", s.positions.Position(node.Pos()), len(args), f.English)
				}
			}
		}
	}
	if count < 500 {
		t.Errorf("got only %d calls: the test does not fit the code", count)
	}
}

// splitCall returns the name of the format in a call that creates a message, and the arguments for it.
func splitCall(node ast.Node) (format string, args []ast.Expr) {
	call, isCall := node.(*ast.CallExpr)
	if !isCall || call.Ellipsis.IsValid() {
		return "", nil
	}
	switch method, isMethod := call.Fun.(*ast.SelectorExpr); {
	case !isMethod:
	case method.Sel.Name == "New" || method.Sel.Name == "NewError":
		return types.ExprString(method.X), call.Args
	case (method.Sel.Name == "check" || method.Sel.Name == "require") && len(call.Args) > 2: // validators: condition, field, format
		return types.ExprString(call.Args[2]), call.Args[3:]
	}
	return "", nil
}

// Stored documents contain codes with their arguments, and each version translates those of the others. A text that
// gets other arguments therefore needs another code, such as CODE.v2.
func TestReleasedCodesKeepTheirArguments(t *testing.T) {
	text, err := os.ReadFile("testdata/codes-0.9.0.txt") // each line has a number of arguments, and codes
	if err != nil {
		t.Fatal(err)
	}
	released := map[string]string{}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		for _, code := range words[1:] {
			released[code] = words[0]
		}
	}
	for _, f := range Declared(t) {
		if want, isReleased := released[f.Code]; isReleased && strconv.Itoa(f.NumArgs()) != want {
			t.Errorf("%s has %d arguments, but %s in 0.9.0", f.Code, f.NumArgs(), want)
		}
	}
}
