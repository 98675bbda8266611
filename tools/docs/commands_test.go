package docs

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// thirdPartyCommands lists commands of other projects that the documents may contain.
var thirdPartyCommands = []string{"cd", "curl", "docker", "export", "git", "grep", "helm", "java", "kill", "kind", "kubectl", "mqadmin", "wait"}

// shellLanguages lists the languages of code blocks that contain commands.
var shellLanguages = []string{"sh", "bash", "shell", "console"}

var assignmentPattern = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*=`)

// command is one command line of a document, without its prompt, variable assignments and comment.
type command struct {
	lineNumber int
	argv       []string
}

func extractCommands(d *document) (out []command) {
	for _, b := range d.codeBlocks {
		if !slices.Contains(shellLanguages, b.lang) {
			continue
		}
		pending := "" // the lines before this one that end with a backslash
		for i, text := range strings.Split(b.text, "\n") {
			if text, pending = pending+text, ""; strings.HasSuffix(text, `\`) {
				pending = strings.TrimSuffix(text, `\`)
				continue
			}
			text, prompt := strings.CutPrefix(text, "$ ")
			if b.lang == "console" && !prompt {
				continue // output
			}
			if at := strings.Index(text, " #"); at >= 0 {
				text = text[:at]
			}
			argv := strings.Fields(text)
			for len(argv) > 0 && assignmentPattern.MatchString(argv[0]) {
				argv = argv[1:]
			}
			if len(argv) > 0 && !strings.HasPrefix(argv[0], "#") {
				out = append(out, command{b.lineNumber + 1 + i, argv})
			}
		}
	}
	return out
}

func TestDocumentedCommandsExist(t *testing.T) {
	cli := &cliChecker{t: t}
	untried := 0
	for _, d := range readDocuments(t) {
		for _, c := range extractCommands(d) {
			argv := c.argv
			if argv[0] == "go" && isInOtherModule(d.path) && !slices.Contains(argv, "-C") {
				module, _, _ := strings.Cut(d.path, "/") // the commands of this document run in its module
				argv = append([]string{"go", "-C", module}, argv[1:]...)
			}
			if strings.HasPrefix(argv[0], "./") && strings.Contains(d.text, "\ncd examples/tutorial\n") {
				argv[0] = "examples/tutorial/" + argv[0]
			}
			switch problem := checkCommand(argv, cli); problem {
			case "":
			case cli.buildError:
				untried++
			default:
				t.Errorf("%s:%d: %s: %s", d.path, c.lineNumber, strings.Join(c.argv, " "), problem)
			}
		}
	}
	if untried > 0 {
		t.Errorf("%d bluegreen commands in the documents: %s", untried, cli.buildError)
	}
}

// checkCommand returns the reason why a command would not work, or "".
func checkCommand(argv []string, cli *cliChecker) string {
	switch name := argv[0]; {
	case name == "make":
		return checkMakeTargets(argv[1:])
	case name == "bluegreen":
		return cli.checkArgs(argv[1:])
	case name == "go":
		return checkGoCommand(argv[1:], cli)
	case name == "sh" && len(argv) > 1:
		if _, err := os.Stat(filepath.Join(repositoryRoot, argv[1])); err != nil {
			return "no such script"
		}
		return ""
	case slices.Contains(thirdPartyCommands, name), name == "run/shop": // the script of the tutorial creates it
		return ""
	case strings.Contains(name, "/"):
		info, err := os.Stat(filepath.Join(repositoryRoot, name))
		if err != nil {
			return "no such file"
		}
		if info.Mode()&0o111 == 0 {
			return "not executable"
		}
		return ""
	}
	return "unknown command"
}

func checkMakeTargets(args []string) string {
	b, err := os.ReadFile(filepath.Join(repositoryRoot, "Makefile"))
	if err != nil {
		return err.Error()
	}
	unquoted := regexp.MustCompile(`'[^']*'`).ReplaceAllString(strings.Join(args, " "), "") // a value may have spaces
	for target := range strings.FieldsSeq(unquoted) {
		if assignmentPattern.MatchString(target) {
			continue
		}
		if !regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(target) + `:`).Match(b) {
			return "no target " + target
		}
	}
	return ""
}

// checkGoCommand checks `go run` and `go install` with programs of this module.
func checkGoCommand(args []string, cli *cliChecker) string {
	module := ""
	if len(args) > 2 && args[0] == "-C" {
		module, args = args[1], args[2:]
	}
	if args[0] != "run" && args[0] != "install" {
		return ""
	}
	for i, a := range args[1:] {
		dir, local := strings.CutPrefix(a, "./")
		if !local {
			dir, local = strings.CutPrefix(a, "github.com/bluegreen-go/bluegreen/")
			dir, _, _ = strings.Cut(dir, "@")
		}
		if !local {
			continue
		}
		if dir == "cmd/bluegreen" && args[0] == "run" {
			return cli.checkArgs(args[i+2:])
		}
		return checkProgramFlags(filepath.Join(module, dir), args[i+2:])
	}
	return "no program of this module"
}

// checkProgramFlags checks that the program exists and that its source contains the flags.
func checkProgramFlags(dir string, args []string) string {
	files, err := filepath.Glob(filepath.Join(repositoryRoot, dir, "*.go"))
	if err != nil || len(files) == 0 {
		return "no program in " + dir
	}
	var source strings.Builder
	for _, f := range files {
		if strings.HasSuffix(f, "_test.go") {
			continue
		}
		b, err := os.ReadFile(f)
		if err != nil {
			return err.Error()
		}
		source.Write(b)
	}
	for _, a := range args {
		if name := flagName(a); name != "" && !strings.Contains(source.String(), `"`+name+`"`) {
			return "no flag -" + name
		}
	}
	return ""
}

// flagName returns the name of a flag, or "" if arg is not a flag.
func flagName(arg string) string {
	name := strings.TrimLeft(arg, "-")
	if name == arg {
		return ""
	}
	name, _, _ = strings.Cut(name, "=")
	return name
}

// cliChecker runs the bluegreen command, which is built once.
type cliChecker struct {
	t          *testing.T
	binaryPath string
	buildError string
}

func (c *cliChecker) buildOnce() {
	if c.binaryPath != "" || c.buildError != "" {
		return
	}
	if _, err := os.Stat(filepath.Join(repositoryRoot, "cmd", "bluegreen")); err != nil {
		c.buildError = "there is no cmd/bluegreen"
		return
	}
	c.binaryPath = filepath.Join(c.t.TempDir(), "bluegreen")
	cmd := exec.Command("go", "build", "-o", c.binaryPath, "./cmd/bluegreen")
	cmd.Dir = repositoryRoot
	if out, err := cmd.CombinedOutput(); err != nil {
		c.buildError = "bluegreen does not build: " + string(out)
	}
}

// checkArgs checks that the help of the subcommand contains the flags.
func (c *cliChecker) checkArgs(args []string) string {
	c.buildOnce()
	if c.buildError != "" {
		return c.buildError
	}
	var words, flags []string
	for _, a := range args {
		if name := flagName(a); name != "" {
			flags = append(flags, name)
		} else if len(flags) == 0 {
			words = append(words, a)
		}
	}
	out, err := exec.Command(c.binaryPath, append(slices.Clone(words), "--help")...).CombinedOutput()
	if err != nil {
		return "no such sub-command: " + string(out)
	}
	usage := usageLine(string(out))
	group := strings.Contains(string(out), "Available Commands:") // a group needs a further word after its own name
	if len(words) > 0 && (group || !strings.HasPrefix(usage, "bluegreen "+words[0])) {
		return "no such sub-command; the help says: " + usage
	}
	for _, f := range flags {
		if !regexp.MustCompile(`(?m)(^|\s)-{1,2}` + regexp.QuoteMeta(f) + `\b`).Match(out) {
			return "no flag " + f
		}
	}
	return ""
}

// usageLine returns the first line below "Usage:".
func usageLine(help string) string {
	_, after, _ := strings.Cut(help, "Usage:\n")
	first, _, _ := strings.Cut(after, "\n")
	return strings.TrimSpace(first)
}

func TestCheckCommandRejectsUnknownCommands(t *testing.T) {
	none := &cliChecker{buildError: "not built"}
	tests := []struct {
		line string
		ok   bool
	}{
		{"make stories ARGS='-test.v -aims 1'", true}, {"make ARGS='-a -b' nonsense", false},
		{"make test", true}, {"make nonsense", false}, {"go test ./...", true}, {"go run ./examples/shop -fast", true},
		{"go run ./examples/shop -nonsense", false}, {"go run ./nowhere", false}, {"nonsense", false}, {".ci/run", true},
		{".ci/nothing", false}, {"README.md/x", false}, {"bluegreen get", false},
	}
	for _, tt := range tests {
		if got := checkCommand(strings.Fields(tt.line), none) == ""; got != tt.ok {
			t.Errorf("try(%q) good = %v, want %v", tt.line, got, tt.ok)
		}
	}
}
