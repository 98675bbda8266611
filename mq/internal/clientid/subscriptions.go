package clientid

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/bluegreen-go/bluegreen/internal/report/inventory"
	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// subscriptionsMark begins the checksum of the topics and selectors, at the end of an instance name.
const subscriptionsMark = "_s"

// checksum is equal for subscriptions that select the same messages. selectors has an entry for each topic.
func checksum(selectors map[string]mq.Selector) string {
	var text []byte
	for _, topic := range slices.Sorted(maps.Keys(selectors)) {
		s := selectors[topic]
		text = fmt.Appendf(text, "%q %q\n", topic, inventory.NewSelector(s.Expression, s.IsSQL))
	}
	return fmt.Sprintf("%08x", crc32.ChecksumIEEE(text))
}

// NextFor works like Next, and appends a checksum of the member's topics and selectors.
func (i *InstanceNamer) NextFor(selectors map[string]mq.Selector) string {
	return i.Next() + subscriptionsMark + checksum(selectors)
}

// LastMembers remembers the subscriptions of the members that a colour has last had in its own group. A broker
// forgets them with the members. The zero value is ready for use. Its methods may be called concurrently.
type LastMembers struct {
	checksums sync.Map // by colour
}

// Observe records the client IDs of the members of a group. It ignores groups that belong to no colour.
func (l *LastMembers) Observe(baseGroup, group string, clientIDs []string) {
	for _, color := range sdk.Colors {
		if group != mq.GroupOf(baseGroup, color) {
			continue
		}
		var sums []string
		for _, id := range clientIDs {
			if p, ok := Parse(id); ok && p.Color == color {
				name := instanceName(id)
				_, sum, _ := strings.Cut(name[strings.LastIndex(name, "-"):], subscriptionsMark)
				sums = append(sums, sum)
			}
		}
		if len(sums) > 0 {
			l.checksums.Store(color, sums)
		}
	}
}

// Differ reports whether one of the last members of the colour had other topics or selectors. It returns false if
// no member was observed, or if the members have a version without the checksum.
func (l *LastMembers) Differ(color sdk.Color, selectors map[string]mq.Selector) bool {
	stored, _ := l.checksums.Load(color)
	sums, _ := stored.([]string)
	own := checksum(selectors)
	return slices.ContainsFunc(sums, func(sum string) bool { return sum != "" && sum != own })
}
