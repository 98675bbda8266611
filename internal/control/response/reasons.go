package response

import "github.com/bluegreen-go/bluegreen/internal/message"

// The reasons of events. The logs of records up to 0.5.0 have only the English texts of textOutside and textLimit.

// Parts of other reasons.
var (
	textDetail       = message.Declare("response.detail", "%s: %s")
	textHarm         = message.Declare("response.harm", "worse than before the release: %s")
	textAccepts      = message.Declare("response.accepts", "promote accepts %q")
	textAcceptsHarm  = message.Declare("response.accepts-harm", "promote accepts the harm")
	textUnproven     = message.Declare("response.unproven", "the new code still looks worse, without proof")
	textUnknownCause = message.Declare("response.unknown-cause", "the cause of the harm is unknown: %s")
	textBothNew      = message.Declare("response.both-new", "both colours have the new code: rollback deploys the old code, and retry watches again")
	textShareKept    = message.Declare("response.share-kept", "the share could not be taken back, so check it now: %s")
)

// Fallbacks and comparisons.
var (
	textFallBack         = message.Declare("response.fall-back", "the new code seems to fail, so it returns to the first step")
	textWorseAtFirstStep = message.Declare("response.worse-at-first-step", "the new code still looks worse at the first step")
	textSuspicionPassed  = message.Declare("response.suspicion-passed", "the suspicion has passed")
	textCompare          = message.Declare("response.compare", "the old code gets a share again, to compare both colours over the same seconds")
	textWiden            = message.Declare("response.widen", "the comparison has no result yet, so both colours get equal load")
	textCleared          = message.Declare("response.cleared", "the comparison has not shown that the new code is worse")
	textNoResult         = message.Declare("response.no-result", "the traffic could not be moved, so the gate has no result")
	textNoRequests       = message.Declare("response.no-requests", "%s has got no requests in the experiment, so the cause of the harm is still unknown; check whether an entry rule keeps users on the other colour")
	textRelapse          = message.Declare("response.relapse", "the new code looks worse whenever it has all requests")
	textRelapseConvicts  = message.Declare("response.relapse-convicts", "the new code suffers whenever it has all requests, and the old code has carried this load: %s")
	textOutside          = message.Declare("response.outside", "both colours suffer, so the cause is outside the release")
	textAwaitsEnd        = message.Declare("response.awaits-end", "%s, which continues when the harm ends")
	textHarmEnded        = message.Declare("response.harm-ended", "the harm has ended")
	textContinued        = message.Declare("response.continued", "an operator has decided to continue")
)

// The load on one half.
var (
	textEqualize       = message.Declare("response.equalize", "%s suffers at a load that no half has carried yet, so both get equal load")
	textDrainTakenBack = message.Declare("response.drain-taken-back", "the drain is taken back")
	textDrainAgain     = message.Declare("response.drain-again", "%s, so the drain begins again")
	textFailsAbove     = message.Declare("response.fails-above", "%s on %s fails above %.0f requests a second; it needs %.0f")
	textSlowAbove      = message.Declare("response.slow-above", "%s on %s slows down above %.0f requests a second; it needs %.0f")
	textTooSmall       = message.Declare("response.too-small", "%s. Nothing was deployed, and %s has its share back; add capacity and retry, or end the release with rollback")
	textUnrecovered    = message.Declare("response.unrecovered", "nothing was deployed and %s has its share back, but users have not recovered: %s")
	textLimit          = message.Declare("response.limit", "a half has carried %.0f requests a second, and suffers each time that it gets %.0f; add capacity, or wait for less traffic; promote repeats the step")
	textTrafficFell    = message.Declare("response.traffic-fell", "the traffic has fallen")
	textRecovered      = message.Declare("response.recovered", "users have recovered at equal load")
)

// Moves that are taken back.
var (
	textTakenBack = message.Declare("response.taken-back", "users fare worse for the last move, so it is taken back: %s")
	textUnserved  = message.Declare("response.unserved", "%d of %d requests failed or were slow, %d of %d before the move")
)

// The witness.
var (
	textWitnessComes   = message.Declare("response.witness-comes", "if that lasts and %s does no better, it gets the old code again to show the cause")
	textWaitsOut       = message.Declare("response.waits-out", "the release waits up to %s for the end of the harm; if the new code may be its cause, rollback deploys the old code")
	textWitness        = message.Declare("response.witness", "%s gets the old code again, as a witness")
	textWitnessBetter  = message.Declare("response.witness-better", "the old code does better so far")
	textWitnessNoWorse = message.Declare("response.witness-no-worse", "the old code does no worse so far")
	textDismiss        = message.Declare("response.dismiss", "the old code has done worse as a witness, so %s gets the new code again: %s")
)

// The processes of one colour.
var (
	textSpare            = message.Declare("response.spare", "%s fails with the code that works on %s")
	textProcesses        = message.Declare("response.processes", "both colours run the same code, so check the processes of %s (%s). Repair them, then type promote. A leak in the code would look the same. Evidence: %s")
	textWorseWithOldCode = message.Declare("response.worse-with-old-code", "%s does worse than %s with the old code too, so the new version does not count as aborted: %s")
	textOtherSuffers     = message.Declare("response.other-suffers", "%s suffers too, so the processes of %s are not the cause")
)
