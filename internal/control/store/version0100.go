package store

import "github.com/bluegreen-go/bluegreen/internal/message"

// The notes of revisions. The commands of 0.10.0 read their English text, so it must not change.
//
// An entry of the history also has the code. A channel's document has only the text, because the command lint of 0.10.0
// refuses a field that it does not know there. So package reader still finds the code for the note of a document.
var (
	noteCreate          = message.Declare("note.create", "create")
	noteConfigure       = message.Declare("note.configure", "configure")
	noteDelete          = message.Declare("note.delete", "delete")
	noteRepair          = message.Declare("note.repair", "repair")
	noteGray            = message.Declare("note.gray", "gray rules")
	noteJava            = message.Declare("note.java", "Java routing")
	notePass            = message.Declare("note.pass", "pass for %s")
	noteRevoke          = message.Declare("note.revoke", "revoke the passes of %s")
	noteBroadcasts      = message.Declare("note.broadcasts", "broadcasts for %v")
	noteActivate        = message.Declare("note.activate", "activate")
	noteContinue        = message.Declare("note.continue", "continue as %s")
	noteFence           = message.Declare("note.fence", "fence")
	noteOpen            = message.Declare("note.open", "open %v")
	noteConsumers       = message.Declare("note.consumers", "consumers of %v join")
	noteShare           = message.Declare("note.share", "share %d:%d")
	notePromote         = message.Declare("note.promote", "promote %v")
	noteCloseShare      = message.Declare("note.close-share", "close %v: no new decisions")
	noteClosePasses     = message.Declare("note.close-passes", "close %v: no passes")
	noteCloseBroadcasts = message.Declare("note.close-broadcasts", "close %v: no broadcasts")
	noteCloseWork       = message.Declare("note.close-work", "close %v: consumer groups and jobs moved")
	noteCloseOut        = message.Declare("note.close-out", "close %v: out")
	noteAbortShare      = message.Declare("note.abort-share", "abort %v: no share")
	noteAbortHard       = message.Declare("note.abort-hard", "abort %v hard")
	noteAbortOut        = message.Declare("note.abort-out", "abort %v: out")
	noteProbeCounters   = message.Declare("note.probe-counters", "probe: fresh counters of %v")
	noteProbeZero       = message.Declare("note.probe-zero", "probe: second zero round of %v")
	noteProbeQuiet      = message.Declare("note.probe-quiet", "probe: %v is quiet")
	noteZero            = message.Declare("note.zero", "zero %v")
	noteSuspend         = message.Declare("note.suspend", "suspend %v: no share")
	noteLift            = message.Declare("note.lift", "lift")
	noteUndo            = message.Declare("note.undo", "undo to revision %d")
	noteFinishBalance   = message.Declare("note.finish-balance", "finish: both colours at stage full, share 1:1")
	noteFinish          = message.Declare("note.finish", "finish: idle")
	noteAbandon         = message.Declare("note.abandon", "abandon: idle")
	noteBar             = message.Declare("note.bar", "bar new code without a colour")
)
