package shell

import (
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
)

// maxInspectedBytes is how much of a script is searched for the cause of a failure.
const maxInspectedBytes = 64 << 10

// script is the file that a command line runs first. The zero value means that it is unknown.
type script struct {
	path, text  string
	lacksRunBit bool
}

// findScript understands a path at the beginning of a line, or after the name of a shell.
func findScript(line string) script {
	words := append(strings.Fields(line), "", "")
	path, isDirect := words[0], true
	switch filepath.Base(path) {
	case "sh", "bash", "dash", "zsh":
		path, isDirect = words[1], false
	}
	info, err := os.Stat(path)
	if err != nil || !info.Mode().IsRegular() || !plainWord.MatchString(path) || isDirect && !strings.Contains(path, "/") {
		return script{}
	}
	s := script{path: path, lacksRunBit: isDirect && info.Mode()&0o111 == 0}
	if f, err := os.Open(path); err == nil { // otherwise the shell names the cause
		defer func() { _ = f.Close() }()
		if text, _ := io.ReadAll(io.LimitReader(f, maxInspectedBytes)); !strings.Contains(string(text), "\x00") {
			s.text = string(text)
		}
	}
	return s
}

// CheckScript returns an error if a command line begins with a script that exists, but lacks its run bit
// or has Windows line ends. It starts no process.
func CheckScript(line string) error {
	s := findScript(line)
	switch firstLine, _, _ := strings.Cut(s.text, "\n"); {
	case runtime.GOOS == "windows":
	case s.lacksRunBit:
		return textScriptNotExecutable.NewError(s.path, s.path)
	case strings.HasSuffix(firstLine, "\r"):
		return textScriptCRLF.NewError(s.path)
	}
	return nil
}

// question matches a shell statement that reads an answer from the standard input or the terminal.
var question = regexp.MustCompile(`(?m)(^|;|&&)\s*read\s[^<\n]*$|/dev/tty\b`)

// explainFailure adds the causes that a shell reports badly or not at all.
func (c Command) explainFailure(err error) error {
	if cause := CheckScript(c.Line); cause != nil {
		return message.WithDetail.NewError(err, cause)
	}
	if len(c.Stdin) == 0 && question.MatchString(c.Line+"\n"+findScript(c.Line).text) {
		return textScriptAsks.NewError(err)
	}
	return err
}
