package timeline

import (
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

var (
	noteSameProgram  = message.Declare("timeline.service.same-program", "same program as before")
	noteScriptOutput = message.Declare("timeline.service.script-output", "if that is not intended, check the deployment, whose output ends with: %s")
)

// describeSameProgram returns the note for a changed service that runs its old program; otherwise the zero message.
// Only the first such service gets the output of the deployment.
func describeSameProgram(rec *record.Record, service string) message.Message {
	switch i := slices.Index(rec.Facts.SameProgram, service); {
	case i < 0:
		return message.Message{}
	case i == 0 && rec.Facts.DeploymentOutput != "":
		return message.Join(noteSameProgram.New(), noteScriptOutput.New(rec.Facts.DeploymentOutput))
	}
	return noteSameProgram.New()
}
