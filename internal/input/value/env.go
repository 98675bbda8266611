package value

import (
	"os"
	"strings"
)

// cleanEnvValue cleans the text of an environment variable. Secrets, ConfigMaps and files often add line
// feeds and spaces around the value, and docker run --env-file keeps quotes. Env removes them,
// and one pair of quotes. The text inside of the quotes stays unchanged.
func cleanEnvValue(text string) string {
	text = strings.TrimSpace(strings.Trim(text, "\ufeff\x00"))
	if n := len(text); n >= 2 && (text[0] == '"' || text[0] == '\'') && text[n-1] == text[0] {
		return text[1 : n-1]
	}
	return text
}

// Getenv calls [os.Getenv] and cleans the value with [cleanEnvValue].
func Getenv(name string) string { return cleanEnvValue(os.Getenv(name)) }

// LookupEnv calls [os.LookupEnv] and cleans the value with [cleanEnvValue].
func LookupEnv(name string) (string, bool) {
	text, ok := os.LookupEnv(name)
	return cleanEnvValue(text), ok
}
