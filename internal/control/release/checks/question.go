package checks

import (
	"cmp"

	"github.com/bluegreen-go/bluegreen/internal/control/release/record"
	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	textUnanswered = message.Declare("question.unanswered", "no operator has answered the health gate within %s (waits.answer); %s, and %s; the question was: %s")
	textOnOldCode  = message.Declare("question.old-code", "%s had %s of the requests with the old code")
	textOnNewCode  = message.Declare("question.new-code", "%s had %s of the requests with the new code")
)

// questionUnanswered fails the step when a question of the gate has waited as long as the plan allows.
func questionUnanswered(s *Snapshot, _ *Memory) Result {
	rec := s.Record
	limit := rec.ParsedPlan().Waits.Answer
	isOverdue := rec.Moment() == response.Asking && limit > 0 && s.Now.Sub(rec.Since) >= limit
	if !isOverdue || s.Moment == response.Working || s.Fleet == nil || s.Fleet.Rules == nil { // the share must be final and known
		return Result{}
	}
	traffic := func(color sdk.Color) message.Message {
		text := textOnOldCode
		if rec.Code.Of(color).Wants == record.NewCode {
			text = textOnNewCode
		}
		return text.New(message.Color(color), ramp.Percent(s.Fleet.Rules.Share, color))
	}
	question := rec.EventOfReason()
	reason := textUnanswered.New(limit, traffic(sdk.Blue), traffic(sdk.Green), cmp.Or(question.Reason, rec.Reason().Whole()))
	e := response.Event{Kind: response.Unanswered, Cause: question.Cause, Color: question.Color, Reason: reason}
	return Result{Input: record.Fail, Why: e.Message(), Event: e}
}
