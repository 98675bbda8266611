package record

import (
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
)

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

// ConfigChanges lists configuration documents of a release.
type ConfigChanges []ConfigChange

// Changed returns the documents that the release itself changes.
func (all ConfigChanges) Changed() ConfigChanges {
	return slices.DeleteFunc(slices.Clone(all), func(c ConfigChange) bool { return c.After == "" })
}

// Names returns the names of the documents.
func (all ConfigChanges) Names() (names []appconfig.Name) {
	for _, c := range all {
		names = append(names, c.Name)
	}
	return names
}

// Copies returns the copies that the release and its rollback need.
func (all ConfigChanges) Copies() (copies []appconfig.Version) {
	for _, c := range all.Changed() {
		copies = append(copies, appconfig.Version{Name: c.Name, Hash: c.Before}, appconfig.Version{Name: c.Name, Hash: c.After})
	}
	return copies
}

// Describe returns the data IDs of the documents that the release changes.
func (all ConfigChanges) Describe() string {
	var ids []string
	for _, c := range all.Changed() {
		ids = append(ids, c.DataID)
	}
	return strings.Join(ids, ", ")
}

// Inherit returns the list with the documents that only a replaced release has changed, so that the next deployment
// removes their pins.
func (all ConfigChanges) Inherit(replaced ConfigChanges) ConfigChanges {
	for _, c := range replaced {
		if !slices.Contains(all.Names(), c.Name) {
			all = append(all, ConfigChange{Name: c.Name, Restart: c.Restart})
		}
	}
	return all
}

// HasConfig reports whether the release changes or unpins a configuration document.
func (r *Record) HasConfig() bool { return len(r.Facts.Config) > 0 }

// ChangesService reports whether the release changes the code or the configuration of a service.
func (r *Record) ChangesService(service string) bool {
	return r.DeploysService(service) || slices.ContainsFunc(r.Facts.Config, func(c ConfigChange) bool { return slices.Contains(c.Reload, service) })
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

var (
	textWithConfig = message.Declare("reason.with-config", "with the new content of %s: %s")
	textEdited     = message.Declare("reason.config-edited", "document %s was edited during the release; the edit is kept: run \"bluegreen rollback %s\" to give it to both colours, then release a file that includes it")
)

// WithConfigNames adds the changed documents to a finding about the new code.
func (r *Record) WithConfigNames(why message.Message) message.Message {
	if names := r.Facts.Config.Describe(); names != "" && r.Code.Of(r.First()).Runs == NewCode {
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
