package javarule

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textJavaName        = message.Declare("damage.java-name", "name %q is not valid in a Dubbo condition rule (want %s)")
	textJavaApplication = message.Declare("damage.java-application", "bad application name %q: want %s")
	textJavaRule        = message.Declare("damage.java-rule", "rule %s in group %s: %w")
)
