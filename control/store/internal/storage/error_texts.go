package storage

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors and warnings.
var (
	textHistoryUnwritten = message.Declare("storage.history-unwritten", "the revision could not be added to the history: %v")
	textInRule           = message.Declare("storage.in-rule", "rule %s in group %s: %w")
	textNotIndexed       = message.Declare("storage.not-indexed", "channel %s: revision %d is published, but not in the index (run bluegreen repair): %w")
	textPublishFailed    = message.Declare("storage.publish-failed", "channel %s: failed to publish revision %d: %w")
	textRuleMissing      = message.Declare("storage.rule-missing", "routing rule %s does not exist; if the rule is in another namespace, delete it there")
	textRuleUnchanged    = message.Declare("storage.rule-unchanged", "rule %s in group %s was not changed: %v")
	textServiceClaimed   = message.Declare("storage.service-claimed", "service %s is claimed by channel %s; wait until its release is over")
	textWithRevision     = message.Declare("storage.with-revision", "%w: revision %d by %s (%s)")
)
