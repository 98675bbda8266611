package mq

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textAboutVersion       = message.Declare("rules.version.v2", "apiVersion %q: %w")
	textMigrationRevision  = message.Declare("damage.migration-revision", "revision %d is negative")
	textMigrationMarks     = message.Declare("damage.migration-marks", "the history is at epoch %d but has %d marks; want one mark for each epoch")
	textMigrationMark      = message.Declare("damage.migration-mark.v2", "marks[%d]: %q is not %d hexadecimal digits")
	textMigrationDuplicate = message.Declare("damage.migration-duplicate.v2", "marks[%d]: duplicate mark %q")
	textMigrationPrepared  = message.Declare("damage.migration-prepared.v2", "prepared[%d]: group or topic is missing")
	textMigrationEntry     = message.Declare("damage.migration-entry", "service, group, topic or channel is missing")
	textMigrationStart     = message.Declare("damage.migration-start", "start epoch (from: %d) is out of range 1..%d")
	textMigrationEnd       = message.Declare("damage.migration-end", "end epoch (to: %d) is out of range %d..%d")
	textMigrationOverlap   = message.Declare("damage.migration-overlap", "start epoch (from: %d) overlaps the previous entry")
	textMigrationChannels  = message.Declare("damage.migration-channels", "service %s has entries without an end epoch in two channels, %s and %s")
	textMigrationLane      = message.Declare("damage.migration-lane", "an entry must name a channel or a lane, not both")
)
