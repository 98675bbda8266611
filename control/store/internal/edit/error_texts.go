package edit

import "github.com/bluegreen-go/bluegreen/control/internal/message"

// Texts of errors and warnings.
var (
	textChannelDeleted      = message.Declare("edit.channel-deleted", "channel %s was deleted: %w")
	textDubboVersionUnknown = message.Declare("edit.dubbo-version-unknown", "the registry shows no version of Dubbo for %s; check that it is 3.2 or later, because older ones ignore the rule")
	textForeignRule         = message.Declare("edit.foreign-rule", "rule %s in group %s: %v; move its conditions to the rules of the called interfaces, then delete the rule")
	textInChannelRule       = message.Declare("edit.in-channel-rule", "channel %s: rule %s: %w")
	textJavaRulesRemain     = message.Declare("edit.java-rules-remain", "routing rules for Java services still refer to this channel; first run: bluegreen registry java %s --remove")
	textNegativeJitter      = message.Declare("edit.negative-jitter", "jitter %s is negative; use 0 or more")
	textNoPass              = message.Declare("edit.no-pass", "guest %s has no access pass for this channel")
	textProcessesUnchecked  = message.Declare("edit.processes-unchecked", "cannot check whether the channel's services have processes: %v")
	textReleaseRunning      = message.Declare("edit.release-running", "a release is running in this channel; finish it first")
	textRuleMissing         = message.Declare("edit.rule-missing", "routing rule %s does not exist; if the rule is in another namespace, delete it there")
	textRuleUnchanged       = message.Declare("edit.rule-unchanged", "rule %s in group %s was not changed: %v")
)
