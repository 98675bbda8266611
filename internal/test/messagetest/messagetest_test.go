package messagetest

import (
	"flag"
	"fmt"
	"go/ast"
	"go/token"
	"go/types"
	"maps"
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

// releasedCodesFile has the codes of all released versions. Each line has a number of arguments, and codes.
const releasedCodesFile = "testdata/released-codes.txt"

var updateFlag = flag.Bool("update", false, "add the declared codes to "+releasedCodesFile)

// Stored documents contain codes with their arguments, and each version translates those of the others. A text that
// gets other arguments therefore needs another code, such as CODE.v2.
func TestReleasedCodesKeepTheirArguments(t *testing.T) {
	text, err := os.ReadFile(releasedCodesFile)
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
	added := map[string][]string{} // by the number of arguments
	for _, f := range Declared(t) {
		got := strconv.Itoa(f.NumArgs())
		if want, isReleased := released[f.Code]; !isReleased {
			added[got] = append(added[got], f.Code)
		} else if got != want {
			t.Errorf("%s has %s arguments, but %s in a released version", f.Code, got, want)
		}
	}
	if *updateFlag {
		if err := os.WriteFile(releasedCodesFile, appendCodes(text, added), 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

func appendCodes(text []byte, byArguments map[string][]string) []byte {
	const codesPerLine = 6
	for _, number := range slices.Sorted(maps.Keys(byArguments)) {
		for codes := range slices.Chunk(byArguments[number], codesPerLine) {
			text = fmt.Appendln(text, number, strings.Join(codes, " "))
		}
	}
	return text
}
