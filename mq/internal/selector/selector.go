// Package selector generates SQL92 expressions with which brokers filter out messages that a group
// is certain not to own.
package selector

import (
	"strings"

	"github.com/bluegreen-go/bluegreen/mq"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

// maxEpochs limits the length of an expression. For each channel, the expression excludes only
// messages of this number of newest epochs.
const maxEpochs = 100

// ForOwnedMessages returns an expression that matches each message of the topic that the group owns, by this
// history and all later ones. It returns "" if no messages can be excluded.
//
// CONTAINS and STARTSWITH always stand in parentheses, so that brokers before 5.1.3 refuse the
// expression. Outside of parentheses, these brokers ignore the text from an unknown operator on,
// and then drop every message.
func ForOwnedMessages(h *mq.History, base, group, topic string) string {
	switch group {
	case base:
		sub := mq.Subscription{Group: base, Topic: topic}
		if !h.IsOpen(sub) && !h.IsPrepared(sub) {
			return "" // the base group logs messages of retired groups, so it has to receive them
		}
		return excludeColoredMessages(h.Claims(sub))
	case mq.GroupOf(base, sdk.Blue):
		return "(" + containsDecision("", "b") + ")"
	case mq.GroupOf(base, sdk.Green):
		return "(" + containsDecision("", "g") + ")"
	}
	if strings.HasPrefix(group, mq.GroupOfLane(base, "")) {
		return anyLaneExpression
	}
	return ""
}

// anyLaneExpression matches messages in any lane, because the group may also serve a lane that is opened
// later.
const anyLaneExpression = "(" + tracing.Key + " STARTSWITH '@')"

// excludeColoredMessages returns an expression that excludes messages which the base group is certain not to
// own. It accepts messages without the properties. This needs care: brokers drop a message if the
// expression is NULL, and "=", IN and NOT are NULL for a missing property. CONTAINS and STARTSWITH
// are false.
func excludeColoredMessages(claims []mq.Claim) string {
	var terms []string
	for _, c := range claims {
		if !isValidChannelName(c.Channel) {
			continue
		}
		epochs := c.Epochs[max(0, len(c.Epochs)-maxEpochs):]
		terms = append(terms, "("+mq.KeyEpoch+" IS NULL OR NOT ("+mq.KeyEpoch+" IN ("+quoteAll(epochs)+")) OR NOT ("+
			strings.Join([]string{
				containsDecision("~"+c.Channel, "b"), containsDecision("~"+c.Channel, "g"),
				startsWithDecision(c.Channel, "b"), startsWithDecision(c.Channel, "g"),
			}, " OR ")+"))")
	}
	return strings.Join(terms, " AND ")
}

func containsDecision(before, letter string) string {
	return tracing.Key + " CONTAINS " + quote(before+":"+letter+":")
}

func startsWithDecision(channel, letter string) string {
	return tracing.Key + " STARTSWITH " + quote(channel+":"+letter+":")
}

// isValidChannelName reports whether messages can contain the name of the channel.
func isValidChannelName(name string) bool {
	_, _, ds, err := tracing.Parse(name+":b:1", nil)
	return err == nil && len(ds) == 1 && ds[0].Channel == name
}

// CombineWithSQL combines the user's SQL92 expression with the expression for the messages that the group
// owns.
func CombineWithSQL(user, owned string) string {
	return "(" + user + "\n) AND (" + owned + ")" // the line break ends a comment in the user's expression
}

// CombineWithTags combines the user's tags, as in "a || b", with the expression for the messages that the
// group owns. "" and "*" select all messages. It returns "" for any other text without a tag, which
// selects nothing in the clients' interpretation.
func CombineWithTags(user, owned string) string {
	if user == "" || user == "*" {
		return owned
	}
	var tags []string
	for tag := range strings.SplitSeq(user, "||") {
		if tag = strings.Trim(tag, " "); tag != "" {
			tags = append(tags, tag)
		}
	}
	if len(tags) == 0 {
		return ""
	}
	return "TAGS IN (" + quoteAll(tags) + ") AND (" + owned + ")"
}

func quoteAll(all []string) string {
	quoted := make([]string, len(all))
	for i, s := range all {
		quoted[i] = quote(s)
	}
	return strings.Join(quoted, ", ")
}

func quote(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }
