package given

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
)

// Difference says why a plan or template does not give a command. It names no values.
type Difference struct {
	Text string // "": no file is similar
	// IsInPlaceholders means that the file has the command, apart from the texts in place of its placeholders.
	IsInPlaceholders bool
}

// Compare returns the difference between a command that [Set.Missing] has returned and the most similar file.
func (s *Set) Compare(c Command) (found Difference) {
	if s == nil {
		return found
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	var otherChannel, otherText string
	for _, t := range s.templates {
		for _, own := range t.commands {
			inChannel, isChannel := t.findMismatches(own.Channel, c.Channel, false)
			inText, isText := t.findTextMismatches(own, c)
			switch {
			case own.Purpose != c.Purpose:
			case isChannel && isText:
				why := strings.Join(appendNew(inChannel, inText...), "; and ")
				return Difference{fmt.Sprintf("%s has it, but the stored plan has %s", t.name, why), true}
			case isText && len(inText) == 0:
				otherChannel = t.name + " has it for another channel"
			case isChannel && len(inChannel) == 0:
				otherText = t.name + " has another text for it"
			}
		}
	}
	if found.Text = otherText; otherText == "" {
		found.Text = otherChannel
	}
	return found
}

// findTextMismatches is like [template.findMismatches], for all that a command does.
func (t template) findTextMismatches(own, stored Command) (mismatches []string, isSimilar bool) {
	inLine, isLine := t.findMismatches(own.line, stored.line, true)
	inURL, isURL := t.findMismatches(own.url, stored.url, true)
	inVariables, isVariables := t.findMismatches(own.variables, stored.variables, false)
	return appendNew(nil, slices.Concat(inLine, inURL, inVariables)...), isLine && isURL && isVariables
}

// findMismatches explains each placeholder that does not match. isSimilar is false if the texts also differ elsewhere.
func (t template) findMismatches(own, stored string, isInCommand bool) (mismatches []string, isSimilar bool) {
	var used []placeholder
	pattern, err := regexp.Compile(t.toPattern(own, func(p placeholder) string {
		used = append(used, p)
		return "(?:" + p.pattern(isInCommand) + "|((?s).*?))"
	}))
	if err != nil {
		return nil, false
	}
	match := pattern.FindStringSubmatchIndex(stored)
	for i, p := range used {
		if match != nil && match[2*i+2] >= 0 {
			mismatches = appendNew(mismatches, p.explainMismatch())
		}
	}
	return mismatches, match != nil
}

func appendNew(all []string, texts ...string) []string {
	for _, text := range texts {
		if !slices.Contains(all, text) {
			all = append(all, text)
		}
	}
	return all
}
