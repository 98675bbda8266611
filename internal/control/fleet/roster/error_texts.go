package roster

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textRosterReplaced  = message.Declare("damage.roster-replaced", "%v; replacing the invalid roster")
	textRosterVersion   = message.Declare("damage.roster-version", "unsupported version %q; expected %s")
	textRosterChannel   = message.Declare("damage.roster-channel", "the channel name is required")
	textRosterRevision  = message.Declare("damage.roster-revision", "the fields revision (%d) and began (%d) must be positive")
	textRosterEntry     = message.Declare("damage.roster-entry", "%q: %v")
	textRosterBoot      = message.Declare("damage.roster-boot.v2", "%s: a process has no boot id")
	textRosterDead      = message.Declare("damage.roster-dead", "the fields boot, by and reason are required")
	textRosterKey       = message.Declare("damage.roster-key", "expected the form SERVICE/COLOUR")
	textRosterUnread    = message.Declare("damage.roster-unread", "failed to read the roster of channel %s: %w")
	textInvalidRoster   = message.Declare("damage.roster", "invalid roster of channel %s: %w")
	textRosterName      = message.Declare("damage.roster-name", "invalid roster of channel %s: %w: %q")
	textRosterUnwritten = message.Declare("damage.roster-unwritten", "failed to store the roster of channel %s: %w")
)
