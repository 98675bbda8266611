package secret

import (
	"regexp"
	"slices"
	"strings"
)

// HasCredential reports whether a command line or an address contains a credential. It is stricter than [Hide], because
// a false alarm refuses a plan: a reference to a variable or a file is no credential, and neither is the name of a secret.
// The same holds for [harmlessForms], and for a value that is assigned to one of the services, such as auth-token=2.4.1.
func HasCredential(text string, services ...string) bool {
	return len(findCredentials(withoutHarmlessForms(withoutEscapeCodes(text), services))) > 0
}

// HideCredentials removes the credentials of [HasCredential] from a command line that a person must judge, and also
// the values after [harmlessForms]. It keeps each value that the shell could read as more than one plain word, and keeps
// control characters.
func HideCredentials(text string) string {
	if withoutEscapeCodes(text) != text {
		return text
	}
	for _, c := range slices.Backward(findCredentials(text)) {
		if plainWord.MatchString(text[c.from:c.to]) {
			text = text[:c.from] + mask + text[c.to:]
		}
	}
	return text
}

var plainWord = regexp.MustCompile(`^[\w.+/=:@%~^,-]+$`)

// span is a part of a text.
type span struct{ from, to int }

// userInfo matches the credentials before the host of an address. One of its groups has them.
var userInfo = regexp.MustCompile(`://([^\s/"'?#]+)@|([\w.-]+:[^\s"]*)@(?:tcp[46]?|unix)\(|jdbc:oracle:\w+:([^\s"@]+)@`)

// findCredentials returns the credentials in a text without escape codes, in their order.
func findCredentials(text string) (found []span) {
	rest := []byte(text) // Hide removes these forms without a mask, so it must not see them
	for _, match := range userInfo.FindAllStringSubmatchIndex(text, -1) {
		group := 2 + slices.IndexFunc(match[2:], func(i int) bool { return i >= 0 })
		from, to := match[group], match[group+1]
		if i := strings.IndexAny(text[from:to], ":/"); i >= 0 && isLiteral(text[from+i+1:to]) {
			found = append(found, span{from + i + 1, to})
		} else if user, _, _ := strings.Cut(text[from:to], ":"); isLiteral(user) && !isName(user) {
			found = append(found, span{from, from + len(user)})
		}
		copy(rest[from:], strings.Repeat(" ", to+1-from))
	}
	for _, s := range findMasked(strings.NewReplacer("@", "%", mask, "...").Replace(string(rest))) {
		isNew := !slices.ContainsFunc(found, func(f span) bool { return f.from < s.to && s.from < f.to })
		if isNew && isCredential(text[:s.from], text[s.from:s.to], text[s.to:]) {
			found = append(found, s)
		}
	}
	slices.SortFunc(found, func(a, b span) int { return a.from - b.from })
	return found
}

// findMasked returns the parts of a text that [Hide] replaces by its mask. The text must have neither a mask nor @.
func findMasked(text string) (masked []span) {
	kept := strings.Split(Hide(text), mask)
	if len(kept) == 1 {
		return nil
	}
	for i := range kept {
		kept[i] = regexp.QuoteMeta(strings.ToValidUTF8(kept[i], "\uFFFD"))
	}
	pattern, err := regexp.Compile(`(?s)^` + strings.Join(kept, `(.*?)`) + `$`)
	if err != nil {
		return nil // the text is larger than any plan
	}
	for match := pattern.FindStringSubmatchIndex(text); len(match) > 2; match = match[2:] {
		masked = append(masked, span{match[2], match[3]})
	}
	return masked
}

var (
	// passwordLead matches the end of the text before a value that is a credential, whatever it looks like.
	passwordLead = regexp.MustCompile(`(?i)(?:(?:password|passwd|passphrase|pass|pwd|token|client[_-]?secret|(?:api|access)[_-]?key)(?:_(?:prod|production|live|test|\d+))?` +
		`|authorization|basic|bearer|\s-[ap]|hooks\.slack\.com|/hook)[\s"'\\=:,/]*$`)
	// userLead matches the end of the text before the user of curl.
	userLead = regexp.MustCompile(`\s(?:-[a-zA-Z]*[uU]|--(?:proxy-)?user)[\s"'=]*$`)
	// indirection matches a value that says where the secret is, or that switches something on or off.
	indirection = regexp.MustCompile("^[$`/~@<]|^\\.\\.?/|\\$[{(]|\\$[A-Z_]{2}|^\\{\\{|^(?:arn|env|file|op|pass|ref\\+\\w+|vault):|\\.(?:env|json|key|pem|txt|ya?ml)$" +
		`|^[A-Z]+(?:_[A-Z]+)+$|(?i:^(?:true|false|yes|no|on|off|none|null|stdin|[-01])$)`)
	// nameWord matches one word of a name such as db-credentials-v2, k8s/shopToken or id_ed25519.
	nameWord = regexp.MustCompile(`^(?:[A-Z]{0,16}|[a-z]{0,20}(?:[A-Z][a-z]{2,20})*)(?:\d{1,4}[a-z]?)?$|^ed25519$`)
	wordGap  = regexp.MustCompile(`[-_./:=,+]`)
)

// isCredential judges a value that [Hide] removes, with the text around it. After a name such as secret or key, the
// value is often the name of a secret.
func isCredential(before, value, after string) bool {
	if userLead.MatchString(before) {
		_, password, _ := strings.Cut(value, ":")
		return isLiteral(password)
	}
	isContinued := strings.HasPrefix(after, "$")
	return isLiteral(value) && !isContinued && (passwordLead.MatchString(before) || !isName(value))
}

func isLiteral(value string) bool { return value != "" && !indirection.MatchString(value) }

func isName(value string) bool {
	return !slices.ContainsFunc(wordGap.Split(value, -1), func(word string) bool { return !nameWord.MatchString(word) })
}
