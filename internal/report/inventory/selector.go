package inventory

import (
	"slices"
	"strings"
)

// Selector is the selector of a subscription in a form that can be compared: [All], "tags a || b"
// or "SQL …". The empty Selector is unknown.
type Selector string

// All selects every message of a topic.
const All Selector = "all messages"

const tagsPrefix, tagSeparator = "tags ", " || "

// NewSelector returns the Selector of an SQL92 expression, or of tags such as "a || b".
func NewSelector(expression string, isSQL bool) Selector {
	if isSQL {
		return Selector("SQL " + strings.TrimSpace(expression))
	}
	if expression == "" || expression == "*" {
		return All
	}
	var tags []string
	for tag := range strings.SplitSeq(expression, "||") {
		if tag = strings.TrimSpace(tag); tag != "" {
			tags = append(tags, tag)
		}
	}
	slices.Sort(tags)
	return Selector(tagsPrefix + strings.Join(slices.Compact(tags), tagSeparator))
}

// Covers reports whether s certainly selects every message that other selects.
func (s Selector) Covers(other Selector) bool {
	if s == other || s == All {
		return true
	}
	own, hasTags := s.tags()
	wanted, wantsTags := other.tags()
	return hasTags && wantsTags && !slices.ContainsFunc(wanted, func(tag string) bool { return !slices.Contains(own, tag) })
}

func (s Selector) tags() (tags []string, ok bool) {
	list, ok := strings.CutPrefix(string(s), tagsPrefix)
	if list == "" {
		return nil, ok
	}
	return strings.Split(list, tagSeparator), ok
}

// Expression returns the arguments of [NewSelector]. ok is false if the selector is unknown or only a digest.
func (s Selector) Expression() (expression string, isSQL, ok bool) {
	if s == All {
		return "*", false, true
	}
	if sql, isSQL := strings.CutPrefix(string(s), "SQL "); isSQL {
		return sql, true, true
	}
	expression, ok = strings.CutPrefix(string(s), tagsPrefix)
	return expression, false, ok && expression != ""
}
