package jobstatus

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textClockAhead      = message.Declare("job.clock-ahead", "shard %d last ran for trigger time %s, which is in the future, and will not run before then: check the clocks of %s and of this machine")
	textNoProcess       = message.Declare("job.no-process", "no running process has the job")
	textPaused          = message.Declare("job.paused", "the job is paused since %s by %s")
	textOnlyLanes       = message.Declare("job.only-lanes", "only processes in lanes have the job: run it with bluegreen job run %s %s --lane %s")
	textAtStageOne      = message.Declare("job.at-stage-one", "%v (1 process) is at stage %s")
	textAtStage         = message.Declare("job.at-stage", "%v (%d processes) is at stage %s")
	textColorLacksJob   = message.Declare("job.color-lacks-job", "%v has no process with the job")
	textBothColors      = message.Declare("job.both-colors", "%v, %v")
	textNoneMayRun      = message.Declare("job.none-may-run", "no process may run the job: %v")
	textAnd             = message.Declare("job.and", "%v and %v")
	textUnpublished     = message.Declare("job.unpublished", "%v may run the job, but has not published its definition yet")
	textOtherDefinition = message.Declare("job.other-definition", "the processes of %v have another definition of the job, which replaces the current definition soon after their next trigger time")
)
