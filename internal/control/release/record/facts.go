package record

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/fleet"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/cause"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Facts is what the runner has observed during a release.
type Facts struct {
	// Before and After have the version of each service in the old and in the new code. A version is
	// "" if the processes report none, or several. A service that the code does not have is missing.
	Before map[string]string `yaml:"before,omitempty" json:"before,omitempty"`
	After  map[string]string `yaml:"after,omitempty" json:"after,omitempty"`
	// Down has the services that were down when the release or its rollback began, with their last
	// known versions. A controller adds later outages. No step waits for their old code.
	Down map[string]string `yaml:"down,omitempty" json:"down,omitempty"`
	// External lists the services without the SDK. They are not down when their guard stops reporting.
	External []string `yaml:"external,flow,omitempty" json:"external,omitempty"`
	// SkipsRamp means that the new code gets all traffic at once, because the old code serves nothing.
	SkipsRamp bool `yaml:"skipsRamp,omitempty" json:"skipsRamp,omitempty"`
	// IsRevert means that the release only returns services to their previous versions.
	IsRevert bool `yaml:"revert,omitempty" json:"revert,omitempty"`
	// Differences lists the first 100 differences of the new code.
	Differences []difference.Difference `yaml:"differences,omitempty" json:"differences,omitempty"`
	// DeadLetters counts the messages that have failed for the last time during the release.
	DeadLetters []DeadLetters `yaml:"deadLetters,omitempty" json:"deadLetters,omitempty"`
	// Config lists the configuration documents of the release.
	Config []ConfigChange `yaml:"config,omitempty" json:"config,omitempty"`
	// Warning says that the plan repeats an earlier release, and replaces a newer one.
	Warning string `yaml:"warning,omitempty" json:"warning,omitempty"`
	// Gaps lists the work that the release has not controlled, or could not judge.
	Gaps []Gap `yaml:"gaps,omitempty" json:"gaps,omitempty"`
	// Cause is the worst operation of a release that has stopped or gone back; nil if none stands out.
	Cause *cause.Cause `yaml:"cause,omitempty" json:"cause,omitempty"`
	// Unstopped names the new code that the last abort or way back could not stop, with the remedy.
	Unstopped string `yaml:"unstopped,omitempty" json:"unstopped,omitempty"`
	// SameProgram lists the changed services whose new code runs the old program. DeploymentOutput then has the end
	// of the output of deploy.command.
	SameProgram      []string `yaml:"sameProgram,flow,omitempty" json:"sameProgram,omitempty"`
	DeploymentOutput string   `yaml:"deploymentOutput,omitempty" json:"deploymentOutput,omitempty"`
	// Drains lists the last 20 certificates.
	Drains []Drain `yaml:"drains,omitempty" json:"drains,omitempty"`
}

// Limits of [Facts].
const (
	MaxDifferences    = 100
	maxDrainSummaries = 20
)

// Drain is the summary of a [store.Certificate].
type Drain struct {
	Color     sdk.Color `yaml:"color" json:"color"`
	At        time.Time `yaml:"at" json:"at"`
	By        string    `yaml:"by" json:"by"`
	Revision  int64     `yaml:"revision" json:"revision"`
	IsDrained bool      `yaml:"drained" json:"drained"`     // false: a wait was forced, or the certificate was revoked
	Processes int       `yaml:"processes" json:"processes"` // that have reported, callers included
	Dead      int       `yaml:"dead,omitempty" json:"dead,omitempty"`
	// RemainingWork is the result of [store.Certificate.RemainingWork].
	RemainingWork string `yaml:"remainingWork,omitempty" json:"remainingWork,omitempty"`
}

// AddDrains records the certificates of a drain.
func (r *Record) AddDrains(certificates []*store.Certificate) {
	drains := slices.Clip(r.Facts.Drains)
	for _, c := range certificates {
		drains = append(drains, Drain{c.Color, c.At, c.By, c.Revision, c.Drained, len(c.Roster), len(c.Dead), c.RemainingWork()})
	}
	r.Facts.Drains = drains[max(0, len(drains)-maxDrainSummaries):]
}

// RemainingWorkText says what the new code still does after an abort or a way back, and how to stop it. It returns ""
// in other states, and if there is no sign of such work.
func (r *Record) RemainingWorkText() string {
	var parts []string
	if r.hasUnstoppedCode() {
		parts = append(parts, "not all new code was stopped: "+r.Facts.Unstopped)
	}
	if text := r.describeWorkWithoutSDK(); text != "" {
		parts = append(parts, text)
	}
	return strings.Join(parts, "; ")
}

// hasUnstoppedCode reports whether an abort or a way back has ended while processes still worked with the new code.
func (r *Record) hasUnstoppedCode() bool {
	return r.Facts.Unstopped != "" && (r.State.Status == Aborted || r.State.Status == GivenUp)
}

func (r *Record) describeWorkWithoutSDK() string {
	if r.State.Status != Aborted || r.Code.Of(r.First()).Runs == OldCode {
		return ""
	}
	work := ""
	for _, d := range r.Facts.Drains {
		if d.Color == r.First() {
			work = d.RemainingWork
		}
	}
	if work == "" {
		return ""
	}
	return fmt.Sprintf("the new code on %s %s; to stop that, run: bluegreen %s %s", r.First(), work, Rollback, r.Channel)
}

// DeadLetters counts the dead letters that the processes of one colour and version have made in the groups of
// a subscriber. A process that crashes takes its count with it, so there may be more.
type DeadLetters struct {
	Group    string    `yaml:"group" json:"group"` // the base group
	Color    sdk.Color `yaml:"color" json:"color"`
	Version  string    `yaml:"version,omitempty" json:"version,omitempty"`
	Messages int64     `yaml:"messages" json:"messages"`
}

// maxDeadLetterCounts limits [Facts.DeadLetters].
const maxDeadLetterCounts = 100

// MergeDeadLetters returns the higher of the known and the reported counts, sorted.
func MergeDeadLetters(known []DeadLetters, ch *sdk.Channel, release string, reports []sdk.Report) (all []DeadLetters) {
	counts := map[DeadLetters]int64{} // the keys have no count
	for i := range reports {
		for _, s := range fleet.GroupStates(&reports[i]) {
			if id := reports[i].Identity; s.Release == release && s.DeadLetters > 0 && ch.Has(id.Service) {
				counts[DeadLetters{Group: s.Group, Color: id.Color, Version: id.Version}] += s.DeadLetters
			}
		}
	}
	for _, d := range known {
		key := DeadLetters{Group: d.Group, Color: d.Color, Version: d.Version}
		counts[key] = max(counts[key], d.Messages)
	}
	for key, n := range counts {
		key.Messages = n
		all = append(all, key)
	}
	slices.SortFunc(all, func(a, b DeadLetters) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Color, b.Color), cmp.Compare(a.Version, b.Version))
	})
	return all[:min(len(all), maxDeadLetterCounts)]
}

// DeadLetterText names the dead letters of the release and the command that delivers them again. It returns "" if
// there are none.
func (r *Record) DeadLetterText() string {
	byGroup := map[string]int64{}
	for _, d := range r.Facts.DeadLetters {
		byGroup[d.Group] += d.Messages
	}
	var counts []string
	for _, group := range slices.Sorted(maps.Keys(byGroup)) {
		counts = append(counts, fmt.Sprintf("%d in group %s", byGroup[group], group))
	}
	if len(counts) == 0 {
		return ""
	}
	return fmt.Sprintf("at least %s; to deliver them again: bluegreen mq replay %s --dead-letters --since '%s'", strings.Join(counts, ", "), r.Channel, message.Stamp(r.StartTime()))
}

// ConfigChange records one configuration document of a release. A colour that should run the new code
// also gets the new content, and one that should run the old code gets the old content.
type ConfigChange struct {
	appconfig.Name `yaml:",inline"`

	Type string `yaml:"type,omitempty" json:"type,omitempty"`
	// Before and After are the hashes of the old and the new content. They are "" for a document that
	// only a replaced release has changed.
	Before string `yaml:"before,omitempty" json:"before,omitempty"`
	After  string `yaml:"after,omitempty" json:"after,omitempty"`
	// Reverts is the hash of the original that a rollback replaces. It is "" if the release has not
	// reached the step that writes the original.
	Reverts string `yaml:"reverts,omitempty" json:"reverts,omitempty"`
	// Reload, Restart and AtEnd list the services that read the document when the release began, by the
	// way in which they get the content. Those in AtEnd have no colour of the channel.
	Reload  []string `yaml:"reload,flow,omitempty" json:"reload,omitempty"`
	Restart []string `yaml:"restart,flow,omitempty" json:"restart,omitempty"`
	AtEnd   []string `yaml:"atEnd,flow,omitempty" json:"atEnd,omitempty"`
}

// HasConfig reports whether the release changes or unpins a configuration document.
func (r *Record) HasConfig() bool { return len(r.Facts.Config) > 0 }

// ChangedConfig returns the documents that this release changes.
func (r *Record) ChangedConfig() []ConfigChange {
	return slices.DeleteFunc(slices.Clone(r.Facts.Config), func(c ConfigChange) bool { return c.After == "" })
}

// ConfigCopies returns the copies that the release and its rollback need.
func (r *Record) ConfigCopies() (copies []appconfig.Version) {
	for _, c := range r.ChangedConfig() {
		copies = append(copies, appconfig.Version{Name: c.Name, Hash: c.Before}, appconfig.Version{Name: c.Name, Hash: c.After})
	}
	return copies
}

// ChangesService reports whether the release changes the code or the configuration of a service.
func (r *Record) ChangesService(service string) bool {
	return r.DeploysService(service) || slices.ContainsFunc(r.Facts.Config, func(c ConfigChange) bool { return slices.Contains(c.Reload, service) })
}

// InheritConfig adds the documents that only a replaced release has changed, so that the next
// deployment removes their pins.
func (r *Record) InheritConfig(last *Record) {
	for _, c := range last.Facts.Config {
		if !slices.Contains(ConfigNames(r.Facts.Config), c.Name) {
			r.Facts.Config = append(r.Facts.Config, ConfigChange{Name: c.Name, Restart: c.Restart})
		}
	}
}

// MarkOriginalsWritten sets [ConfigChange.Reverts] if the present step writes the new content. Every input that
// leaves this step backwards must call it.
func (r *Record) MarkOriginalsWritten() {
	if r.State.route().returnsFirst() || r.State.IsRollback() || r.Step().Kind != plan.Finish {
		return
	}
	r.Facts.Config = slices.Clone(r.Facts.Config)
	for i := range r.Facts.Config {
		r.Facts.Config[i].Reverts = r.Facts.Config[i].After
	}
}

// DescribeConfig returns the data IDs of the documents that the release changes.
func (r *Record) DescribeConfig() string {
	var ids []string
	for _, c := range r.ChangedConfig() {
		ids = append(ids, c.DataID)
	}
	return strings.Join(ids, ", ")
}

var (
	textWithConfig = message.Declare("reason.with-config", "with the new content of %s: %s")
	textEdited     = message.Declare("reason.config-edited", "document %s was edited during the release; the edit is kept: run \"bluegreen rollback %s\" to give it to both colours, then release a file that includes it")
)

// WithConfigNames adds the changed documents to a finding about the new code.
func (r *Record) WithConfigNames(why message.Message) message.Message {
	if names := r.DescribeConfig(); names != "" && r.Code.Of(r.First()).Runs == NewCode {
		return textWithConfig.New(names, why)
	}
	return why
}

// IsConfigEdit reports whether the content of an original is neither the old one nor a write of the release.
func IsConfigEdit(c ConfigChange, content string) bool {
	hash := appconfig.Hash(content)
	return hash != c.Before && hash != c.Reverts
}

// DescribeEdit returns the reason why an edit of an original stops the release.
func (r *Record) DescribeEdit(name appconfig.Name) message.Message {
	return textEdited.New(name, r.Channel)
}

// ConfigNames returns the names of the documents.
func ConfigNames(changes []ConfigChange) (names []appconfig.Name) {
	for _, c := range changes {
		names = append(names, c.Name)
	}
	return names
}
