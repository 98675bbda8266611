package given

import (
	"os"
	"regexp"
	"slices"
	"strings"
)

// placeholder is a part of a template that a pipeline may have replaced.
type placeholder struct {
	text      string // as the template has it
	isVersion bool   // the template uses it for the release's name or for a version
}

var (
	// placeholderPattern matches the placeholders of sed, envsubst and template engines.
	placeholderPattern = regexp.MustCompile(`@\w+@|__[A-Z][A-Z\d_]*?__|\$?\{\{[^{}\n]*\}\}|\$\{\w+\}|\$[A-Za-z_]\w*`)
	// plainWord matches a text that a shell reads as one word, and does not expand.
	plainWord = regexp.MustCompile(`^[\pL\pN_.+/=:@%,-]+$`)
)

// versionPattern matches what may replace the placeholder of a release name or a version. A shell reads it as one word,
// and a program cannot take it for a flag.
const versionPattern = `[A-Za-z0-9][A-Za-z0-9._+-]{0,127}`

// commandVariables are those that the runner sets for a deployment or a gate. The command gets another value than the
// runner has, so the runner's value must not stand in for them.
var commandVariables = []string{
	"BLUE_GREEN_ADD", "BLUE_GREEN_BATCH", "BLUE_GREEN_CHANNEL", "BLUE_GREEN_COLOR", "BLUE_GREEN_FENCE", "BLUE_GREEN_RELEASE",
	"BLUE_GREEN_RELEASE_STAGE", "BLUE_GREEN_REMOVE", "BLUE_GREEN_RESTORE", "BLUE_GREEN_SERVICES", "BLUE_GREEN_STEP",
	"BLUE_GREEN_VERSIONS", "BLUE_GREEN_WITNESS",
}

// ownValue returns the value of ${NAME} or $NAME in this process. If no value may replace the placeholder, it returns
// the reason instead.
func (p placeholder) ownValue() (value, whyNot string) {
	name := strings.Trim(p.text, "${}")
	switch value = os.Getenv(name); {
	case p.text != "$"+name && p.text != "${"+name+"}":
		return "", "only ${NAME} and $NAME match a variable of this runner"
	case slices.Contains(commandVariables, name):
		return "", "the runner sets that variable for each command, so the pipeline must not fill it in"
	case value == "":
		return "", "that variable is empty or not set here"
	case !plainWord.MatchString(value):
		return "", "the value of that variable here is not one plain word"
	}
	return value, ""
}

// pattern returns a regular expression for the texts that the placeholder stands for. A version counts only in the
// text of a command: a channel or a variable that a writer of Nacos may choose would not be given.
func (p placeholder) pattern(isInCommand bool) string {
	pattern := regexp.QuoteMeta(p.text)
	if value, _ := p.ownValue(); value != "" {
		pattern += "|" + regexp.QuoteMeta(value)
	}
	if p.isVersion && isInCommand {
		pattern += "|" + versionPattern
	}
	return "(?:" + pattern + ")"
}

// explainMismatch says why the placeholder does not match a stored text. It names no value, which could be a secret.
func (p placeholder) explainMismatch() string {
	_, why := p.ownValue()
	if why == "" {
		why = "that variable has another value here"
	}
	return "another text in place of " + p.text + ": " + why
}
