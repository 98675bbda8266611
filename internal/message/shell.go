package message

import "strings"

// ShellWord returns a text in the form in which an operator types it as one argument of a command.
func ShellWord(text string) string {
	if strings.ContainsAny(text, " \t\n'\"$`\\()&;|<>*?#!~[]{}") {
		return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
	}
	return text
}
