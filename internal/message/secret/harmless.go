package secret

import (
	"regexp"
	"strings"
)

// harmlessForms look like the beginning of a credential, but are none. Each has a replacement that no form matches.
// SECURITY.md has the same list.
var harmlessForms = []func(string) string{
	replace(`(`+argumentStart+`--?)(?:no|skip)-[\w.-]*`, "${1}x"),
	replace(`(?i)\b(?:en|dis)abled\b`, "true"),
	replace(`(?i)(existing)secret\b`, "${1}"),
	renameOtherShortFlags,
}

// withoutHarmlessForms rewrites only the words that would cause a false alarm. So the check still finds a credential in
// the words after them.
func withoutHarmlessForms(text string, services []string) string {
	for _, rewrite := range harmlessForms {
		text = rewrite(text)
	}
	for _, service := range services {
		start := `[\s"',=]`
		if strings.ContainsAny(service, "-_") { // a service called token does not excuse db.token or ?token
			start = `[\s"',=./?&]`
		}
		if assigned := service + "="; service != "" && strings.Contains(text, assigned) {
			text = replace(`(^|`+start+`)`+regexp.QuoteMeta(strings.ToValidUTF8(assigned, "?")), "${1}service=")(text)
		}
	}
	return text
}

// The parts of [passwordProgram].
const (
	// arguments matches the rest of a simple command, or of a list of arguments.
	arguments = `(?:\\(?s:.)|"[^"\n]*"|'[^'\n]*'|,\s*|\n[ \t]*- |[^\s|&;][|&]|[^\n|&;])*`
	// otherName matches a word that names a host, a container or an object of Kubernetes, and no program.
	otherName = `(?:\bssh(?: +-[46ACTnqtv]+| +-[FJilo] *\S+)*|--name|\bpatch +\w+) +[\w.-]+`
	// databaseClient and loginCommand have a password after -p.
	databaseClient = `(?:mysql|mariadb)[a-z-]*|mongo(?:sh|dump|restore)?`
	loginCommand   = `(?:docker|podman|nerdctl|buildah|skopeo|helm|oras|crane|az|oc|cf)\b` + arguments + `\blogin`
)

var (
	// passwordProgram has a group for a program whose flag -p is a password, with the arguments that may be that flag.
	// Any word may be the program, because it may follow sudo, ssh or docker exec.
	passwordProgram = regexp.MustCompile(otherName + `|(?:^|[^\w@.-])((?:` + databaseClient + `|` + loginCommand + `)\b` + arguments +
		`|sshpass` + argumentGap + `\\?["']?-p)`)
	shortFlag = regexp.MustCompile(`(` + argumentStart + `)-p`)
)

// renameOtherShortFlags writes --p for the flag -p of all other programs. A flag such as -password keeps its meaning.
func renameOtherShortFlags(text string) string {
	var renamed strings.Builder
	end := 0
	for _, match := range passwordProgram.FindAllStringSubmatchIndex(text, -1) {
		if from, to := match[2], match[3]; from >= 0 {
			renamed.WriteString(shortFlag.ReplaceAllString(text[end:from], "${1}--p") + text[from:to])
			end = to
		}
	}
	return renamed.String() + shortFlag.ReplaceAllString(text[end:], "${1}--p")
}
