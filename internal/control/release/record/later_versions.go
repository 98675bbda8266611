package record

import (
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/unknown"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// This file handles a record that a later version has written. This version keeps its unknown fields, shows it, and
// takes it back. It leads it forward only if it knows the whole plan.

// laterVersion is what a record has from a later version.
type laterVersion struct {
	program string // the version that has begun the release, which may be this one; "": unknown
	fields  unknown.Fields
}

var (
	textUnknownPlan  = message.Declare("release.unknown-plan", "release %s has %s, which bluegreen %s does not know; %v; this version can abort it and roll it back")
	textNeedsVersion = message.Declare("release.needs-version", "it needs bluegreen %s or later")
	textNeedsLater   = message.Declare("release.needs-later", "it needs a later version of bluegreen")
	textOtherProgram = message.Declare("release.other-program", "%w; bluegreen %s has begun this release, and this program has version %s")
)

// apiVersionPattern matches the records that this version reads. A later version keeps it from continuing a release with a
// new suffix, and from reading it with a new major version.
var apiVersionPattern = regexp.MustCompile(`^` + sdk.APIVersion + `(\.\d+)?$`)

func (r *Record) hasLaterAPIVersion() bool {
	return r.APIVersion != "" && !slices.Contains(knownAPIVersions, r.APIVersion)
}

// NeededVersion says which version the plan of the release needs. It returns zero if this version knows the whole plan.
func (r *Record) NeededVersion() message.Message {
	names := slices.Clone(r.plan.UnknownFields())
	for _, path := range r.later.fields.Names() {
		if name, isOfPlan := strings.CutPrefix(path, "planSupplement."); isOfPlan {
			names = append(names, name)
		}
	}
	if r.hasLaterAPIVersion() {
		names = append(names, r.APIVersion)
	}
	if len(names) == 0 {
		return message.Message{}
	}
	needs := textNeedsLater.New()
	if r.later.hasOtherProgram() {
		needs = textNeedsVersion.New(r.later.program)
	}
	return textUnknownPlan.New(r.Release(), TruncateReason(strings.Join(names, ", ")), sdk.Version, needs)
}

// CheckMayRun returns an error that wraps [ErrIllegal] if only a later version may execute the present state. Each
// version executes the way back.
func (r *Record) CheckMayRun() error {
	if s := r.State; s.Over() || s.isGoingBack() && s.Status != Aborted {
		return nil
	}
	return r.CheckKnowsPlan()
}

// CheckKnowsPlan returns [Record.NeededVersion] as an error that wraps [ErrIllegal], or nil.
func (r *Record) CheckKnowsPlan() error {
	if needed := r.NeededVersion(); !needed.IsZero() {
		return message.Error(message.AboutChannel.New(r.Channel, needed), ErrIllegal)
	}
	return nil
}

func (v laterVersion) hasOtherProgram() bool { return v.program != "" && v.program != sdk.Version }

// explain adds both versions to the error for a record that cannot be read.
func (v laterVersion) explain(err error) error {
	if v.hasOtherProgram() {
		return textOtherProgram.NewError(err, v.program, sdk.Version)
	}
	return err
}
