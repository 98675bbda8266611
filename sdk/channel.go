package sdk

import (
	"maps"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/rules/unknown"
)

// APIVersion is the version of the rule documents that this package writes.
const APIVersion = "bluegreen/v1"

// Names of the rule documents in the configuration store. Each channel has its own document, so that
// an invalid or large one does not affect the other channels.
const (
	Group = "BLUE_GREEN" // the default configuration group
)

// ChannelDataID returns the name of a channel's document.
func ChannelDataID(channel string) string { return catalog.Channel + channel }

// State is the state of a channel: idle, or active during a release.
type State string

// The states.
const (
	Idle   State = "idle"   // traffic is not coloured
	Active State = "active" // every request keeps to one colour
)

// WhenEmpty defines the result of a call if its decided colour has no live instance.
type WhenEmpty string

// The policies.
const (
	UseOther WhenEmpty = "other" // call the other colour and count a cross-colour call
	Fail     WhenEmpty = "fail"  // return an error
)

// Channel holds the rules of one channel. It is the document that is published. Once it is part
// of a [Rules], it must not change.
type Channel struct {
	APIVersion string          `yaml:"apiVersion" json:"apiVersion"`
	Name       string          `yaml:"channel" json:"channel"`
	Revision   int64           `yaml:"revision" json:"revision"` // increases by 1 with each publish
	Requires   []string        `yaml:"requires,flow" json:"requires"`
	State      State           `yaml:"state" json:"state"`
	Services   []string        `yaml:"services,flow" json:"services"`
	Share      PerColor[int]   `yaml:"share,flow" json:"share" input:"complete"` // relative traffic weights for new requests
	Stage      PerColor[Stage] `yaml:"stage,flow" json:"stage" input:"complete"`
	WhenEmpty  WhenEmpty       `yaml:"whenEmpty" json:"whenEmpty"`
	Key        string          `yaml:"key,omitempty" json:"key,omitempty"`
	// Salt selects which keys and percentages get the new code first. If it is empty, the release
	// ID takes its place, so that each release begins with different users.
	Salt string `yaml:"salt,omitempty" json:"salt,omitempty"`
	// Versions has the version of each service on each colour during a release, by service; "": any
	// version. A process with another one gets no calls while its colour has other processes.
	Versions *PerColor[map[string]string] `yaml:"versions,omitempty" json:"versions,omitempty"`
	// Attributes lists the attributes that rules may use; empty: any.
	Attributes []string    `yaml:"attributes,flow,omitempty" json:"attributes,omitempty"`
	Entry      []EntryRule `yaml:"entry,omitempty" json:"entry,omitempty"`
	Rings      []Ring      `yaml:"rings,omitempty" json:"rings,omitempty"`
	Passes     *Passes     `yaml:"passes,omitempty" json:"passes,omitempty"`
	Zero       *Zero       `yaml:"zero,omitempty" json:"zero,omitempty"`
	Release    Release     `yaml:"release,flow,omitempty" json:"release"`
	Publish    PublishInfo `yaml:"publish,flow,omitempty" json:"publish"`
	// Drains has the drain of each colour that is being taken out, or is out.
	Drains PerColor[Drain] `yaml:"drains,flow,omitempty" json:"drains,omitzero"`
	// Lacks lists what each colour does not have during a release; nil: nothing.
	Lacks *PerColor[Lack] `yaml:"lacks,omitempty" json:"lacks,omitempty"`
	// WorkRamp lists the consumer groups and jobs that follow the share; nil: none.
	WorkRamp *WorkRamp `yaml:"workRamp,omitempty" json:"workRamp,omitempty"`
	// Standby is a colour at stage registered that is about to serve, and is not being drained. It handles
	// broadcasts, and job runs that an operator requests on it.
	Standby Color `yaml:"standby,omitempty" json:"standby,omitempty"`
	// Waived lists, for each colour, the services whose code is known to be broken or is being taken
	// back. A release does not depend on their processes. nil: none.
	Waived *PerColor[[]string] `yaml:"waived,flow,omitempty" json:"waived,omitempty"`
	// Barred lists, by service, the versions that a deployment has started without a colour; "" stands for a
	// process without a version. See [Rules.IsBarred].
	Barred map[string][]string `yaml:"barred,flow,omitempty" json:"barred,omitempty"`
	// DNS lists the Kubernetes Services by which callers reach the services.
	DNS []DNSName `yaml:"dns,flow,omitempty" json:"dns,omitempty"`
	// Java names the Java services that route by the colour of a request; nil: none.
	Java *JavaRouting `yaml:"java,omitempty" json:"java,omitempty"`
	// Reporting limits the reports during a release; nil: each process reports its whole history.
	Reporting *Reporting `yaml:"reporting,flow,omitempty" json:"reporting,omitempty"`

	unknown unknown.Fields // of the document that it was read from
}

// JavaRouting records the rules that were published for the condition router of Java Dubbo. While
// a channel has it, dubbo-go callers send the channel's colour in the attachment that these rules
// match.
type JavaRouting struct {
	Applications []string `yaml:"applications,flow" json:"applications"` // the callers that have a rule, sorted
	Services     []string `yaml:"services,flow" json:"services"`         // the services that the rules name, sorted
	// Namespace is the Nacos namespace of the rules; "": that of the registry.
	Namespace string `yaml:"namespace,omitempty" json:"namespace,omitempty"`
}

// Release names the release that runs in a channel.
type Release struct {
	ID     string `yaml:"id,omitempty" json:"id,omitempty"`
	Stable Color  `yaml:"stable,omitempty" json:"stable,omitempty"` // runs the old code until the release ends
	// Trial is the colour whose new code the gate health judges now. Its requests are reported within seconds,
	// and roots may keep requests from it: see [Braked].
	Trial Color `yaml:"trial,omitempty" json:"trial,omitempty"`
	// Back reports that the release is returning to the old code.
	Back bool `yaml:"back,omitempty" json:"back,omitempty"`
	// Jitter is the maximum random delay before registry writes of the channel's services while
	// the channel is active; 0: see [Settings].
	Jitter Duration `yaml:"jitter,omitempty" json:"jitter,omitempty"`
	// Fence is the fence of the release runner that published last, if a runner did. A runner
	// with a lower fence must not publish any more.
	Fence int64 `yaml:"fence,omitempty" json:"fence,omitempty"`
	// ByHand reports that an operator published last, while a runner owned the release.
	ByHand bool `yaml:"byHand,omitempty" json:"byHand,omitempty"`
}

// PublishInfo records the author, time and reason of a publish.
type PublishInfo struct {
	By    string    `yaml:"by,omitempty" json:"by,omitempty"`
	At    time.Time `yaml:"at,omitempty" json:"at,omitzero"`
	Note  string    `yaml:"note,omitempty" json:"note,omitempty"`
	Nonce string    `yaml:"nonce,omitempty" json:"nonce,omitempty"` // identifies a publish that succeeded although it was reported as a conflict
}

// Index is the document that names all channels. Its revisions reveal a lost push of a channel's
// document. It also records the owner of each service.
type Index struct {
	APIVersion string            `yaml:"apiVersion" json:"apiVersion"`
	Revision   int64             `yaml:"revision" json:"revision"`
	Requires   []string          `yaml:"requires,flow,omitempty" json:"requires,omitempty"`
	Channels   map[string]int64  `yaml:"channels" json:"channels"`               // channel → revision last published
	Owners     map[string]string `yaml:"owners" json:"owners"`                   // service → the channel that owns it
	Lists      map[string]int64  `yaml:"lists,omitempty" json:"lists,omitempty"` // list → revision last published
	Lanes      map[string]Lane   `yaml:"lanes,omitempty" json:"lanes,omitempty"`
	Settings   Settings          `yaml:"settings" json:"settings"`

	unknown unknown.Fields // of the document that it was read from
}

// Settings are shared by all processes.
type Settings struct {
	// JitterMax is the maximum random delay before a registry write or a report. Unset:
	// [DefaultJitter].
	JitterMax *Duration `yaml:"jitterMax,omitempty" json:"jitterMax,omitempty"`
	// LaneHeader is the header in which a request selects a lane. The SDK also sets it on
	// outgoing requests, for proxies that route by it. Empty: no such header.
	LaneHeader string `yaml:"laneHeader,omitempty" json:"laneHeader,omitempty"`
}

// DefaultJitter is the default maximum of the random delay before registry writes.
const DefaultJitter = 5 * time.Second

// Jitter returns the maximum delay in force; never negative.
func (s Settings) Jitter() time.Duration {
	if s.JitterMax == nil {
		return DefaultJitter
	}
	return max(0, time.Duration(*s.JitterMax))
}

// Duration is a time.Duration written as text ("5s").
type Duration time.Duration

// String formats d as time.Duration does.
func (d Duration) String() string { return time.Duration(d).String() }

// MarshalText writes d as text.
func (d Duration) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText accepts the format of time.ParseDuration. A negative duration is an error.
func (d *Duration) UnmarshalText(text []byte) error {
	v, err := time.ParseDuration(string(text))
	if err != nil {
		return err
	}
	if v < 0 {
		return textNegativeDuration.NewError(text)
	}
	*d = Duration(v)
	return nil
}

// Has reports whether the channel lists the service.
func (c *Channel) Has(service string) bool {
	return slices.Contains(c.Services, service)
}

// Needs returns the features that a reader of the document must support. Requires must name all
// of them.
func (c *Channel) Needs() (features []string) {
	if len(c.Entry) > 0 {
		features = append(features, featureEntryRules)
	}
	if len(c.Rings) > 0 {
		features = append(features, featureTenantRings)
	}
	if c.Passes != nil {
		features = append(features, featureGuestPasses)
	}
	return features
}

// IsActive reports whether a release runs in the channel.
func (c *Channel) IsActive() bool { return c.State == Active }

// jitter returns the maximum random delay before actions that a change of the channel causes.
func (c *Channel) jitter(s Settings) time.Duration {
	if c.Release.Jitter > 0 {
		return time.Duration(c.Release.Jitter)
	}
	return s.Jitter()
}

// StageOf returns the stage of a colour: Full while the channel is idle.
func (c *Channel) StageOf(color Color) Stage {
	if c.State != Active {
		return Full
	}
	return c.Stage.Of(color)
}

// Closing reports whether the colour gets no new requests and is being drained: the channel is
// active and the colour's share is 0.
func (c *Channel) Closing(color Color) bool {
	return c.State == Active && c.Share.Of(color) == 0
}

// Clone returns a deep copy.
func (c *Channel) Clone() *Channel {
	d := *c
	d.Reporting = c.Reporting.clone()
	d.Requires = slices.Clone(c.Requires)
	d.WorkRamp = c.WorkRamp.clone()
	d.Services = slices.Clone(c.Services)
	d.Attributes = slices.Clone(c.Attributes)
	d.Entry = slices.Clone(c.Entry)
	for i := range d.Entry {
		d.Entry[i].When = condition.CloneAll(d.Entry[i].When)
	}
	d.DNS = cloneDNSNames(c.DNS)
	d.Barred = maps.Clone(c.Barred)
	for service, versions := range d.Barred {
		d.Barred[service] = slices.Clone(versions)
	}
	d.Rings = slices.Clone(c.Rings)
	for i := range d.Rings {
		d.Rings[i].In = slices.Clone(d.Rings[i].In)
	}
	if c.Versions != nil {
		d.Versions = &PerColor[map[string]string]{maps.Clone(c.Versions.Blue), maps.Clone(c.Versions.Green)}
	}
	if c.Passes != nil {
		d.Passes = &Passes{slices.Clone(c.Passes.Keys), slices.Clone(c.Passes.Guests)}
	}
	if c.Zero != nil {
		zero := *c.Zero
		d.Zero = &zero
	}
	if c.Lacks != nil {
		d.Lacks = &PerColor[Lack]{c.Lacks.Blue.clone(), c.Lacks.Green.clone()}
	}
	if c.Waived != nil {
		d.Waived = &PerColor[[]string]{slices.Clone(c.Waived.Blue), slices.Clone(c.Waived.Green)}
	}
	if c.Java != nil {
		d.Java = &JavaRouting{slices.Clone(c.Java.Applications), slices.Clone(c.Java.Services), c.Java.Namespace}
	}
	return &d
}
