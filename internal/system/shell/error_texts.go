package shell

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textScriptNotExecutable = message.Declare("obstacle.script-not-executable", "%s is not executable; run chmod +x %s, and commit that")
	textScriptUnusable      = message.Declare("obstacle.script-unusable", "%s cannot be executed: %w")
	textProgramMissing      = message.Declare("obstacle.program-missing", "the program %s is not in PATH")
	textScriptMissing       = message.Declare("obstacle.script-missing", "the script is missing: %w")
	textOutputClosed        = message.Declare("obstacle.output-closed", "cannot keep the output of a background process open; redirect it to a file: %w")
	textScriptCRLF          = message.Declare("obstacle.script-crlf", "%v has Windows line ends (CRLF); convert them to LF")
	textScriptAsks          = message.Declare("obstacle.script-asks.v2", "%w (the script may ask for input, but its input is empty and it has no terminal; make it run without questions)")
)
