package handover

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// ErrDeadLetters means that a group that is to end has dead letters. A dead letter that is sent
// again with its properties still belongs to that group, so no process would handle it afterwards.
var ErrDeadLetters = errors.New("dead letters")

// checkDeadLetters returns an error if one of the groups other than the base groups has dead
// letters.
func (h *Handover) checkDeadLetters(groups [][]Group) error {
	var found []string
	for _, g := range slices.Concat(groups...) {
		if g.DeadLetters > 0 && (g.Color != sdk.Neutral || g.Lane != "") {
			found = append(found, fmt.Sprintf("group %s has %d messages", g.Name, g.DeadLetters))
		}
	}
	if len(found) == 0 || h.cfg.ignoresDeadLetters {
		return nil
	}
	slices.Sort(found)
	return fmt.Errorf("%w: %s; after a group is retired, its messages are skipped unless they are resent without the property %s; "+
		"resend the dead letters now if you need them, then add --ignore-dead-letters", ErrDeadLetters, strings.Join(slices.Compact(found), ", "), mq.KeyEpoch)
}
