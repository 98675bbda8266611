package nacos

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"unicode/utf16"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Nacos rejects an instance if the keys and values of its metadata together are longer than 1024
// UTF-16 units. A report is therefore split into parts, and each part is one instance.
const (
	maxPartLength = 1000
	maxParts      = 128
)

// Metadata keys of a part.
const (
	partNumberKey = "p" // number of the part, from 1
	partCountKey  = "n"
	sequenceKey   = "s"
	bootIDKey     = "b"
	dataKey       = "d" // piece of the text; earlier versions also write parts without it
)

// errIncompleteParts means that the parts of a process do not form one complete report.
var errIncompleteParts = message.DeclareError("report.parts", "the report's parts are incomplete or inconsistent")

// encodeParts splits a report into parts. A report that is too long with the codes of its texts goes without them.
func encodeParts(r *sdk.Report) ([]map[string]string, error) {
	if parts, err := splitReport(r); err == nil {
		return parts, nil
	}
	return splitReport(withoutCodes(r))
}

func splitReport(r *sdk.Report) ([]map[string]string, error) {
	text, err := marshal(r)
	if err != nil {
		return nil, err
	}
	seq := strconv.FormatInt(r.Seq, 10)
	head := len(partNumberKey+partCountKey+sequenceKey+bootIDKey+dataKey) + 2*len(strconv.Itoa(maxParts)) + len(seq) + utf16Length(r.Identity.Boot)
	if head > maxPartLength/2 {
		return nil, fmt.Errorf("the boot id is too long: %d characters", len(r.Identity.Boot))
	}
	pieces := splitByUTF16Length(text, maxPartLength-head)
	count := len(pieces)
	if count > maxParts {
		return nil, fmt.Errorf("a report of %d bytes is too long", len(text))
	}
	parts := make([]map[string]string, count)
	for i := range parts {
		parts[i] = map[string]string{
			partNumberKey: strconv.Itoa(i + 1), partCountKey: strconv.Itoa(count), sequenceKey: seq, bootIDKey: r.Identity.Boot, dataKey: pieces[i],
		}
	}
	return parts, nil
}

// utf16Length returns the length of s as Nacos counts it.
func utf16Length(s string) int {
	n := 0
	for _, r := range s {
		n += utf16.RuneLen(r)
	}
	return n
}

// splitByUTF16Length cuts s into pieces of at most limit UTF-16 units.
func splitByUTF16Length(s string, limit int) []string {
	var pieces []string
	begin, n := 0, 0
	for i, r := range s {
		w := utf16.RuneLen(r)
		if n+w > limit {
			pieces = append(pieces, s[begin:i])
			begin, n = i, 0
		}
		n += w
	}
	return append(pieces, s[begin:])
}

// decodeParts returns the report in the parts that one process has published. After a reconnect, the
// parts of two reports can be present. decodeParts uses only the newest report, and only if it is
// complete.
func decodeParts(parts []map[string]string) (sdk.Report, error) {
	newest := int64(-1)
	var pieces []string
	for _, p := range parts {
		seq, err := strconv.ParseInt(p[sequenceKey], 10, 64)
		count, err2 := strconv.Atoi(p[partCountKey])
		part, err3 := strconv.Atoi(p[partNumberKey])
		if err := errors.Join(err, err2, err3); err != nil || count < 1 || count > maxParts || part < 1 || part > count || seq < 0 {
			return sdk.Report{}, errIncompleteParts
		}
		if seq < newest {
			continue
		}
		if seq > newest {
			newest, pieces = seq, make([]string, count)
		}
		if count != len(pieces) {
			return sdk.Report{}, errIncompleteParts
		}
		pieces[part-1] = "+" + p[dataKey]
	}
	var text strings.Builder
	for _, piece := range pieces {
		if piece == "" {
			return sdk.Report{}, textAboutReport.NewError(newest, errIncompleteParts)
		}
		text.WriteString(piece[1:])
	}
	r, err := unmarshal(text.String())
	if err == nil && r.Seq != newest {
		err = errIncompleteParts
	}
	return r, err
}
