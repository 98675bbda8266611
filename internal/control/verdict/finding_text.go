package verdict

import (
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/outcome"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// String returns the finding with the figures of both colours.
func (f Finding) String() string { return f.Message().String() }

// Message returns the text of the finding in the form that the panel translates.
func (f Finding) Message() message.Message {
	subject := strings.TrimSpace(f.Service + " " + f.Operation)
	text := textFinding.New(subject, f.describeFigures())
	if f.NeighborOf != "" {
		text = textOfNeighbor.New(outcome.InAnyGroup(subject), f.NeighborOf, f.describeFigures())
	}
	if f.IsBrokenInBoth() {
		text = textBrokenInBoth.New(text)
	}
	if f.IsAgainstPast {
		text = textEarlier.New(text)
	}
	switch {
	case f.Hosts != "":
		return message.Join(text, textOnlyOn.New(f.Hosts))
	case f.Users > 0:
		return message.Join(text, textOnlyFor.New(countOf(int64(f.Users), textOneUser, textUsers)))
	}
	return text
}

func (f Finding) describeFigures() message.Message {
	own, old := message.Color(f.New), message.Color(f.New.Other())
	bad, all := formatThousands(f.Bad.Of(f.New)), formatThousands(f.All.Of(f.New))
	oldBad, oldAll := formatThousands(f.Bad.Of(f.New.Other())), formatThousands(f.All.Of(f.New.Other()))
	unit := message.Text(f.Of)
	if text, isKnown := textByUnit[f.Of]; isKnown {
		unit = text.New()
	}
	typical := func(color sdk.Color) time.Duration { return truncateToThreeDigits(time.Duration(f.All.Of(color))) }
	switch f.Measure {
	case compare.Outcome:
		return textOutcome.New(f.Result, bad, all, unit, own, oldBad, oldAll, old)
	case compare.Left:
		return textLeft.New(bad, all, unit, own, oldBad, oldAll, old)
	case compare.Canceled:
		return textCanceled.New(bad, all, own, oldBad, oldAll, old)
	case compare.NewWork:
		return textNewWork.New(bad, all, unit, own, old)
	case compare.Unused:
		if f.Result != "" {
			return message.Join(textUnused.New(unit, own, oldAll, old), textKeptByRules.New(old, f.Result))
		}
		return textUnused.New(unit, own, oldAll, old)
	case compare.Untried:
		if f.isUntriedService() {
			return textNoWork.New(own)
		}
		return textUntried.New(own)
	case compare.Duration:
		return textDuration.New(unit, typical(f.New), own, typical(f.New.Other()), old)
	case compare.Unattended:
		return textUnattended.New(bad, unit)
	case compare.Referred:
		return textReferred.New(bad, unit, own, old, f.Result, old)
	case compare.Brake:
		return textBrake.New(bad, all, unit, own)
	case compare.Heap:
		return textHeap.New(bad, all, own, oldAll, old)
	case compare.Goroutines:
		return textGoroutines.New(bad, all, own, oldAll, old)
	}
	if f.Measure == "" && f.Of == compare.Processes {
		return textCrashes.New(bad, own, oldBad, old, all, oldAll)
	}
	if f.NeighborOf != "" {
		return textForBoth.New(bad, all, f.describeBadRequests(unit), own, oldBad, oldAll, old)
	}
	return textOfBoth.New(bad, all, f.describeBadRequests(unit), own, oldBad, oldAll, old)
}

// describeBadRequests says what the requests in Bad have done.
func (f Finding) describeBadRequests(unit message.Message) message.Message {
	switch text, hasResult := textByResult[f.Measure]; {
	case hasResult:
		return text.New(unit, f.Result)
	case f.Measure == compare.Unfinished:
		return textUnfinished.New(unit)
	case f.Of == compare.UnitByKind[outcome.Log]:
		return textLogged.New()
	case f.Of == compare.UnitByKind[outcome.Attempt]:
		return textIncoming.New()
	case f.Limit > 0:
		return textSlow.New(unit, truncateToThreeDigits(f.Limit))
	}
	return textFailed.New(unit)
}
