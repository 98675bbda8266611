package sdk

import (
	"maps"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/fields"
)

// withNewRevisions returns the index of text if that differs from oldText, the text of ix, only in revisions.
// Otherwise it returns nil. Each publish of any team makes such a change, and the YAML reader would cost every
// process about a kilobyte for each channel and service.
func (ix *Index) withNewRevisions(oldText, text string) *Index {
	if len(text) > fields.MaxSize || strings.ContainsAny(oldText, "&\r") { // an anchor could repeat a number elsewhere
		return nil
	}
	next, section := *ix, ""
	next.Channels = maps.Clone(ix.Channels)
	for line := range strings.Lines(text) {
		oldLine := oldText[:strings.IndexByte(oldText, '\n')+1]
		if oldText = oldText[len(oldLine):]; line[0] != ' ' {
			section = line
		}
		if line == oldLine {
			continue
		}
		key, number, _ := strings.Cut(strings.TrimSuffix(line, "\n"), ": ")
		revision, _ := strconv.ParseInt(number, 10, 64) // the next check notices an error
		switch name := strings.TrimPrefix(key, "  "); {
		case revision <= 0 || line != revisionLine(key, revision):
			return nil
		case key == "revision" && oldLine == revisionLine(key, ix.Revision):
			next.Revision = revision
		case section == "channels:\n" && ix.Channels[name] > 0 && oldLine == revisionLine(key, ix.Channels[name]):
			next.Channels[strings.Clone(name)] = revision // the key must not keep the whole text alive
		default:
			return nil
		}
	}
	if oldText != "" {
		return nil
	}
	return &next
}

func revisionLine(key string, revision int64) string {
	return key + ": " + strconv.FormatInt(revision, 10) + "\n"
}
