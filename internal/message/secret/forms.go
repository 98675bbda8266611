package secret

import (
	"regexp"
	"strings"
)

// The parts of the patterns.
const (
	// nameEnding matches the end of a name whose value is a secret.
	nameEnding = `(?:password|passwd|passphrase|secret|token|credentials?|authorization|webhook(?:_url)?|(?:api|access|secret|private)-?key|_(?:key|key_base|pass|pwd|auth))`
	// nameSuffix matches the rest of a name that continues, such as DB_PASSWORD_PROD.
	nameSuffix = `(?:_\w*|\d*)`
	// secretName matches a name from the word that marks the secret on, and wholeName matches all of it.
	secretName = nameEnding + nameSuffix
	wholeName  = `[\w.-]*` + secretName
	// lineStart matches the indentation, and the marks of a list, a diff, Terraform or curl -v.
	lineStart = `^[ \t<>+~-]*`
	// codeName matches the names that are secrets also in the middle of a sentence. "invalid token: expired" has none.
	codeName = `(?:password|passwd|passphrase|\w[_.-]?(?:secret|token)|(?:api|access|secret|private)[_-]?key)` + nameSuffix
	// word matches a value without quotes. It leaves out the punctuation after the value.
	word = `[^\s"'\\,{}\[\]](?:[^\s"']*[^\s"'\\;,:)}\]])?`
	// quotedOrWord matches one value.
	quotedOrWord = `"(?:[^"\\\n]|\\.)+"|'[^'\n]+'|` + word
	// scheme matches the word before the credentials in a header.
	scheme = `(?:(?:basic|bearer|token) +)?`
	// escapedString matches a string of JSON inside another string.
	escapedString = `\\"[^"\n]+?\\"`
	// itemGap matches the text between two items of a list: in JSON, Python or YAML.
	itemGap = `(?:\\?["']?,\s*|["']?[ \t]*\n[ \t]*- +)`
	// argumentStart and argumentGap match the text before and after a flag, in a command line or a list of arguments.
	argumentStart = `(?:^|[\s\["',])`
	argumentGap   = `(?:` + itemGap + `| +)`
	// argument matches one argument of a command, or one value of a mapping.
	argument = escapedString + `|` + quotedOrWord
	// notAFlag matches an argument that does not begin with a hyphen.
	notAFlag = `\\"[^"\n-][^"\n]*?\\"|"[^"\n-](?:[^"\\\n]|\\.)*"|'[^'\n-][^'\n]*'|[^\s"'\\-](?:[^\s"']*[^\s"',\]])?`
	// secretFlag matches a flag whose value is a secret.
	secretFlag = `--?(?:` + wholeName + `|pass)`
)

// nameHints has a part of each alternative of nameEnding.
var nameHints = []string{"pass", "pwd", "secret", "token", "credential", "auth", "webhook", "key"}

// form is one way in which programs print a secret.
type form struct {
	hints []string // in lower case; the slow patterns run only on a text that contains one
	hide  func(text string) string
}

// forms lists what [Hide] recognises. SECURITY.md has the same list.
var forms = []form{
	// scheme://user:password@host. A password may have unescaped characters, but host:8080/a@b has no password.
	{[]string{"@"}, replace(`://(?:[^\s/:"'\[{]*:\d*[^\s\d/"',][^\s"]*?@)?(?:[^\s/"']*@)?`, "://")},
	// The addresses of Go's MySQL driver and of Oracle's JDBC driver.
	{[]string{"@"}, replace(`[\w.-]+:[^\s"]*@((?:tcp[46]?|unix)\()`, "$1")},
	{[]string{"@"}, replace(`(jdbc:oracle:\w+:)[^\s"]+@`, "$1@")},
	// The robots of Slack and Feishu have their token in the path.
	{[]string{"hook"}, replace(`(hooks\.slack\.com/|/bot/v2/hook/)[\w/-]+`, "${1}"+mask)},
	{[]string{"private key"}, replace(`(-----BEGIN [A-Z ]*PRIVATE KEY-----)(?s:.*?)(-----END |$)`, "${1}"+mask+"${2}")},

	// NAME=value in a query, a connection string or a command. $NAME only refers to a secret.
	{nameHints, replace(`(?i)(`+secretName+`=\\?["'])[^"'\\\s$,}][^"'\\\n]*`, "${1}"+mask)},
	// Outside of a query, & is a part of the value.
	{nameHints, replace(`(?i)((?:^|[\s"',=(\[{])`+wholeName+`=)(?:(?:basic|bearer) )?[^\s"'\\;$](?:[^\s"'\\;]*[^\s"'\\&;,:)}\]])?`, "${1}"+mask)},
	{[]string{"="}, replace(`(?i)((?:`+nameEnding+`|[?&;](?:key|pwd|sig|sign|signature))=)(?:(?:basic|bearer) )?[^\s"'\\&;$](?:[^\s"'\\&;]*[^\s"'\\&;,:)}\]])?`, "${1}"+mask)},
	// JSON, JSON inside a string, and the dictionaries of Python.
	{nameHints, replace(`(?i)(`+secretName+`" *:\s*")(?:[^"\\\n]|\\.)+`, "${1}"+mask)},
	{nameHints, replace(`(?i)(`+secretName+`\\" *: *\\")[^"\\\n]+`, "${1}"+mask)},
	{nameHints, hideValue(`(?i)(` + secretName + `' *: *)('[^'\n]+')`)},
	// A line of YAML, a header, an INI file or Terraform.
	{nameHints, hideValue(`(?im)(` + lineStart + `(?:` + wholeName + `:|"?` + wholeName + `"? +=)[ \t]+` + scheme + `)([^\s{\[].*)`)},
	// The same in the middle of a line, and in a mapping on one line.
	{nameHints, hideValue(`(?i)((?:` + codeName + `: +|[{,] *` + wholeName + `: +)` + scheme + `|authorization: *(?:basic|bearer|token) +)(` + quotedOrWord + `)`)},
	// Go prints structs and maps without a space after the colon. Outside of brackets, that is a host and its port.
	{nameHints, within(`[{\[].*[}\]]`, hideValue(`(?i)([{\[ ]`+wholeName+`:\[?`+scheme+`)(`+quotedOrWord+`)`))},
	{[]string{"authorization"}, replace(`(?i)(authorization: *(?:basic|bearer|token) +)[\w.~+/=-]+`, "${1}"+mask)},
	// A variable of a pod has its name and its value in two fields. A diff has the old value and the new one.
	{nameHints, within(`(?im)`+lineStart+`name: +["']?`+wholeName+`["']?[ \t]*(?:\n`+lineStart+`value: .*)+`, hideValue(`(?im)(`+lineStart+`value: +)([^\s|>].*)`))},
	{nameHints, hideValue(`(?i)(\bname\\?["']?: *\\?["']?` + wholeName + `\\?["']?(?:,\s*| )\\?["']?value\\?["']?: *)(` + argument + `)`)},

	// The flags of all commands, and the short flags of common ones.
	{nameHints, hideValue(`(?i)((?:^|[\s\[])` + secretFlag + ` +)("[^"\n]+"|'[^'\n]+'|[^\s"'-](?:[^\s"']*[^\s"';,)}\]])?)`)},
	{nameHints, within(`(?m)\[[^\]]*(?:\].*)?|(?:^[ \t]*- .*\n?)+`, hideValue(`(?i)(`+argumentStart+secretFlag+itemGap+`)(`+notAFlag+`)`))},
	{[]string{"curl"}, within(command(`curl`), hideValue(`(`+argumentStart+`(?:-[fksSLvi]*[uU]`+argumentGap+`?|--(?:proxy-)?user(?:=|`+argumentGap+`)))(`+argument+`)`))},
	{[]string{"mysql", "mariadb"}, within(command(`(?:mysql|mariadb)[a-z-]*`), hideValue(`(\s-p)(`+quotedOrWord+`)`))},
	// A list, and the trace of a shell, have the quotes around the flag and its value.
	{[]string{"mysql", "mariadb"}, within(command(`(?:mysql|mariadb)[a-z-]*`), replace(`('-p)[^'\n]+|("-p)[^"\\\n]+`, "${1}${2}"+mask))},
	{[]string{"redis-cli"}, within(command(`redis-cli`), hideFlag(`-a`))},
	{[]string{"login", "mongo"}, within(command(`(?:login|mongo(?:sh|dump|restore)?)`), hideFlag(`-p`))},
	{[]string{"sshpass"}, hideValue(`(\bsshpass` + argumentGap + `\\?["']?-p` + argumentGap + `?)(` + argument + `)`)},
}

// command returns the pattern of a program with its arguments: a list, or a line that may continue after a backslash.
func command(program string) string {
	const (
		line = ` (?:\\\n|"[^"\n]*"|'[^'\n]*'|[^\s|&][|&]|[^\n|&])*`
		list = `\\?["']?(?:,\s*(?:` + argument + `)|[ \t]*\n[ \t]*- .*)+`
	)
	return `\b` + program + `(?:` + list + `|` + line + `)`
}

// hideFlag replaces the argument after a flag.
func hideFlag(flag string) func(string) string {
	return hideValue(`(` + argumentStart + flag + argumentGap + `)(` + argument + `)`)
}

func replace(pattern, replacement string) func(string) string {
	re := regexp.MustCompile(pattern)
	return func(text string) string { return re.ReplaceAllString(text, replacement) }
}

// within applies hide only to the parts of a text that match a pattern.
func within(pattern string, hide func(string) string) func(string) string {
	re := regexp.MustCompile(pattern)
	return func(text string) string { return re.ReplaceAllStringFunc(text, hide) }
}

// reference matches a value that names a variable with the secret: $PW, ${PW}, user:$PW or GATE_TOKEN.
var reference = regexp.MustCompile(`^(?:(?:[^\s:]+:)?\$(?:[A-Z_][A-Z\d_]*$|[{(])|[A-Z]+(?:_[A-Z]+)+$)`)

// hideValue replaces the second group of a pattern, which must end the pattern. It keeps the quotes of the value.
func hideValue(pattern string) func(string) string {
	re := regexp.MustCompile(pattern)
	return func(text string) string {
		var hidden strings.Builder
		end := 0
		for _, match := range re.FindAllStringSubmatchIndex(text, -1) {
			from, to := match[4], match[5]
			if quote := text[from]; to-from > 2 && text[to-1] == quote && (quote == '"' || quote == '\'') {
				from, to = from+1, to-1
			} else if value := text[from:to]; len(value) > 4 && strings.HasPrefix(value, `\"`) && strings.HasSuffix(value, `\"`) {
				from, to = from+2, to-2
			}
			if !reference.MatchString(text[from:to]) {
				hidden.WriteString(text[end:from] + mask)
				end = to
			}
		}
		return hidden.String() + text[end:]
	}
}
