package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"testing/fstest"
)

func TestFindsProblemsOfOtherSystems(t *testing.T) {
	const onlyLinux = "import \"syscall\"\nfunc F() { _ = syscall.SysProcAttr{Pdeathsig: 9} }"
	for name, tt := range map[string]struct{ platform, file, code, want string }{
		"on its own system":   {"linux/amd64", "b.go", onlyLinux, "<nil>"},
		"in a file for Linux": {"darwin/arm64", "b_linux.go", onlyLinux, "<nil>"},
		"in the module":       {"darwin/arm64", "b.go", onlyLinux, "unknown field Pdeathsig"},
		"in a test":           {"darwin/arm64", "b_test.go", onlyLinux, "unknown field Pdeathsig"},
		"in a library":        {"windows/amd64", "lib/b.go", onlyLinux, "unknown field Pdeathsig"},
		"a finding of vet":    {"darwin/arm64", "b_darwin.go", "func F(a int) { a = a }", "self-assignment"},
		"a missing package":   {"darwin/arm64", "b.go", `import _ "missing"`, "missing is not in std"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Chdir(t.TempDir())
			if err := os.CopyFS(".", fstest.MapFS{
				"go.mod":     {Data: []byte("module app\ngo 1.27\nrequire lib v0.0.0\nreplace lib => ./lib")},
				"a.go":       {Data: []byte("package p\nimport _ \"lib\"")},
				"lib/go.mod": {Data: []byte("module lib\ngo 1.27")},
				"lib/a.go":   {Data: []byte("package p")},
				tt.file:      {Data: []byte("package p\n" + tt.code)},
			}); err != nil {
				t.Fatal(err)
			}
			if err := vetPackages(tt.platform, true, "./..."); !strings.Contains(fmt.Sprint(err), tt.want) {
				t.Errorf("got %v, want %s", err, tt.want)
			}
		})
	}
}
