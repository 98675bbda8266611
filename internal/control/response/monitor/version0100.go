package monitor

import (
	"cmp"

	"github.com/bluegreen-go/bluegreen/internal/control/response"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/stats"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This file stores the modes in the words that version 0.10.0 knows, so that its runner can continue each of them.

// storedMode has the fields of all modes.
type storedMode struct {
	Purpose          string          `yaml:"purpose,omitempty"`
	Share            response.Share  `yaml:"share,omitempty"`
	Before           response.Share  `yaml:"before,omitempty"`
	Reason           message.Message `yaml:"reason,omitempty"`
	Text             message.Coded   `yaml:"text,omitempty"` // Reason with its code
	Trial            storedOrigin    `yaml:"trial,omitempty"`
	Spared           sdk.Color       `yaml:"spared,omitempty"`
	Suspect          response.Cause  `yaml:"suspect,omitempty"`
	IsWitness        bool            `yaml:"witness,omitempty"`
	HasHarmOutlasted bool            `yaml:"outlasted,omitempty"`
}

type storedOrigin struct {
	From     response.Share `yaml:"from"`
	Unserved stats.Counts   `yaml:"unserved"`
}

// The values of [storedMode.Purpose].
const (
	purposeApproach = "approach"
	purposeFallback = "fallback"
	purposeRetest   = "retest"   // an experiment; by its suspect also a witness or a spared colour
	purposeRestore  = "restore"  // an experiment in the first drain
	purposeResume   = "resume"   // with IsWitness: a dismissal
	purposeWithdraw = "withdraw" // a spared colour; only earlier versions write it
)

func encodeMode(current response.ModeState) (s storedMode) {
	switch m := current.(type) {
	case response.InApproach:
		s = storedMode{Purpose: purposeApproach, Share: m.Share}
	case response.InFallback:
		s = encodeMove(purposeFallback, m.Move, response.Code)
	case response.InAvoidance:
		s = encodeMove(purposeFallback, m.Move, response.Bystander)
		s.Reason = m.Reason
	case response.InExperiment:
		s = encodeMove(purposeRetest, m.Move, m.Suspect)
		s.Reason = m.Reason
		s.IsWitness = m.HasWitness
		s.HasHarmOutlasted = m.HasHarmOutlasted
		if m.TakesDrainBack {
			s.Purpose = purposeRestore
		}
		if m.Suspect == response.Shared { // 0.10.0 ends a fallback with the share of the step, and would widen an experiment
			s.Purpose = purposeFallback
		}
	case response.InResumption:
		s = storedMode{Purpose: purposeResume, Share: m.Share}
	case response.InWitness:
		s = encodeMove(purposeRetest, m.Move, response.OldCode)
		s.IsWitness = true
	case response.InDismissal:
		s = storedMode{Purpose: purposeResume, Share: m.Share, Reason: m.Reason, IsWitness: true}
	case response.InSparing:
		s = encodeMove(purposeRetest, m.Move, response.Processes)
		s.Reason = m.Reason
		s.Spared = m.Color
	}
	s.Text = s.Reason.Coded()
	return s
}

func encodeMove(purpose string, m response.Move, suspect response.Cause) storedMode {
	return storedMode{Purpose: purpose, Share: m.Share, Before: m.Before, Trial: storedOrigin{m.From, m.Unserved}, Suspect: suspect}
}

func (s storedMode) decode(first sdk.Color) response.ModeState {
	move := response.Move{Share: s.Share, Before: s.Before, From: s.Trial.From, Unserved: s.Trial.Unserved}
	reason := cmp.Or(s.Text.Message, s.Reason)
	switch {
	case s.Suspect == response.OldCode:
		return response.InWitness{Move: move}
	case s.Suspect == response.Processes, s.Purpose == purposeWithdraw:
		return response.InSparing{Move: move, Color: cmp.Or(s.Spared, s.smallerColor(first)), Reason: reason}
	case s.Purpose == purposeRetest, s.Purpose == purposeRestore, s.Suspect == response.Shared:
		return response.InExperiment{
			Move: move, Suspect: s.Suspect, HasHarmOutlasted: s.HasHarmOutlasted, HasWitness: s.IsWitness,
			TakesDrainBack: s.Purpose == purposeRestore, Reason: reason,
		}
	case s.Purpose == purposeResume && s.IsWitness:
		return response.InDismissal{Share: s.Share, Reason: reason}
	case s.Purpose == purposeResume:
		return response.InResumption{Share: s.Share}
	case s.Purpose == purposeFallback && s.Suspect == response.Bystander:
		return response.InAvoidance{Move: move, Reason: reason}
	case s.Purpose == purposeFallback:
		return response.InFallback{Move: move}
	case s.Purpose == purposeApproach:
		return response.InApproach{Share: s.Share}
	}
	return nil
}

// smallerColor returns the colour with the smaller share, or the second colour if both have the same.
func (s storedMode) smallerColor(first sdk.Color) sdk.Color {
	if s.Share.Of(first) < s.Share.Of(first.Other()) {
		return first
	}
	return first.Other()
}
