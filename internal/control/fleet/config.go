package fleet

import (
	"iter"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

var (
	msgConfigRefused    = message.Declare("blocker.config-refused", "has refused the content of %s")
	msgConfigHangs      = message.Declare("blocker.config-hangs", "hangs in the reload of %s; restart this process")
	msgConfigUnreadable = message.Declare("blocker.config-unreadable", "cannot read its colour's content of %s; check its rights in Nacos, and that the copy exists")
	msgConfigNoReload   = message.Declare("blocker.config-no-reload", "cannot reload %s; restart this process")
	msgConfigPending    = message.Declare("blocker.config-pending", "does not use its colour's content of %s yet")
)

// ConfigReaders returns the documents that the running processes of a colour read.
func (r *Roster) ConfigReaders(ch *sdk.Channel, color sdk.Color) iter.Seq2[sdk.Identity, appconfig.Reader] {
	return func(yield func(sdk.Identity, appconfig.Reader) bool) {
		present, _ := r.PresentAndMissing()
		isOwn := MatchColor(ch, color)
		for _, m := range present {
			if !isOwn(m.Report.Identity) || m.Report.Leaving {
				continue
			}
			readers, _ := sdk.ReadSections[appconfig.Reader](&m.Report, appconfig.Section) // only the SDK writes this section
			for _, reader := range readers {
				if !yield(m.Report.Identity, reader) {
					return
				}
			}
		}
	}
}

// NewConfigBlocker returns the blocker for a process that does not use the content of its colour.
func NewConfigBlocker(id sdk.Identity, reader appconfig.Reader) Blocker {
	text := msgConfigPending
	switch {
	case reader.Problem == appconfig.Refused:
		text = msgConfigRefused
	case reader.Problem == appconfig.Hangs:
		text = msgConfigHangs
	case reader.Problem == appconfig.Unreadable:
		text = msgConfigUnreadable
	case !reader.CanReload && reader.Runs != reader.Wants:
		text = msgConfigNoReload
	}
	return NewBlocker(id, KindOutdated, text.New(reader.String()))
}

// WrongConfigBlockers returns the processes of a serving colour that do not use the content of that colour.
func (r *Roster) WrongConfigBlockers(ch *sdk.Channel, color sdk.Color) (blockers []Blocker) {
	if !IsColorServing(ch, color) {
		return nil
	}
	for id, reader := range r.ConfigReaders(ch, color) {
		isWrong := reader.Runs != reader.Wants || reader.Wants != "" && reader.Problem != ""
		if isWrong && !ch.IsWaived(id.Service, color) {
			blockers = append(blockers, NewConfigBlocker(id, reader))
		}
	}
	return blockers
}
