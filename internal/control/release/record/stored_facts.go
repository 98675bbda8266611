package record

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/preflight/difference"
	"github.com/bluegreen-go/bluegreen/internal/control/response/ramp"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// train is the place in the document for some of the [Facts]. It gets no new fields.
type train struct {
	Origin origin `yaml:",inline"`

	Patched         map[string]string        `yaml:"patched,omitempty"`
	Results         map[string]Result        `yaml:"results,flow,omitempty"`
	ResultsAtStop   map[string]Result        `yaml:"resultsAtStop,flow,omitempty"`
	Earlier         map[string]ramp.Evidence `yaml:"earlier,flow,omitempty"`
	Suspicions      []Suspicion              `yaml:"suspicions,omitempty"`
	Texts           []message.Coded          `yaml:"texts,omitempty"` // see [Record.collectCodes]
	UsualDeployment time.Duration            `yaml:"usualDeployment,omitempty"`
	AllowsNeutral   bool                     `yaml:"allowsNeutral,omitempty"`
}

// origin is the part of a [train] that earlier versions may have stored in an [envelope].
type origin struct {
	Joined              []string                `yaml:"joined,flow,omitempty"`
	Approved            []string                `yaml:"approved,flow,omitempty"`
	Replaced            map[string]VersionPair  `yaml:"replaced,flow,omitempty"`
	Contested           []string                `yaml:"contested,flow,omitempty"`
	Offered             []difference.Difference `yaml:"offered,flow,omitempty"`
	FollowsNoDeployment bool                    `yaml:"followsNoDeployment,omitempty"`
	UntouchedUntil      time.Time               `yaml:"untouchedUntil,omitempty"`
}

func newTrain(f *Facts, texts []message.Coded) train {
	in := &f.Inherited
	return train{
		origin{f.Joined, f.Approved, in.Changes, in.Contested, in.Offered, in.HasNoDeployment, in.UntouchedUntil},
		f.Patched, f.Results, f.ResultsAtStop, in.Evidence, f.Suspicions, texts, f.UsualDeployment, f.AllowsNeutral,
	}
}

func (t *train) addTo(f *Facts) {
	o := &t.Origin
	f.Joined, f.Approved, f.Patched = o.Joined, o.Approved, t.Patched
	f.Inherited = Inherited{o.Replaced, o.Contested, o.Offered, t.Earlier, o.FollowsNoDeployment, o.UntouchedUntil}
	f.Results, f.ResultsAtStop, f.Suspicions = t.Results, t.ResultsAtStop, t.Suspicions
	f.UsualDeployment, f.AllowsNeutral = t.UsualDeployment, t.AllowsNeutral
}
