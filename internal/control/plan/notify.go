package plan

import (
	"fmt"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// Notify is a receiver of the release's events over HTTP. Package notify defines the messages. A
// failed delivery does not affect the release.
type Notify struct {
	// URL receives a POST request with JSON. Either URL or URLFromEnv is set.
	URL string `yaml:"url,omitempty" json:"url"`
	// URLFromEnv is the environment variable that contains the URL. The URL of a chat robot is its
	// secret, and a plan is not.
	URLFromEnv string `yaml:"urlFromEnv,omitempty" json:"urlFromEnv,omitempty"`
	// Format is the format of the requests; empty: the one that the URL shows, otherwise [JSON].
	Format Format `yaml:"format,omitempty" json:"format,omitempty" input:"name"`
	// Language is the language of chat messages: en or zh; empty: en.
	Language string `yaml:"language,omitempty" json:"language,omitempty" input:"name"`
	// Panel is the URL at which people reach the panel. Messages link to it; empty: they link to the
	// panel that runs the release, if that panel knows its URL.
	Panel string `yaml:"panel,omitempty" json:"panel,omitempty"`
	// Events lists the events to send; empty: all.
	Events []Event `yaml:"events,omitempty" json:"events,omitempty"`
	// HeadersFromEnv maps a header to the environment variable that contains its value. Header
	// values are often secret, and a plan is not.
	HeadersFromEnv map[string]string `yaml:"headersFromEnv,omitempty" json:"headersFromEnv,omitempty"`
	// SecretFromEnv is the environment variable that contains the key for signing messages; empty:
	// messages are not signed.
	SecretFromEnv string `yaml:"secretFromEnv,omitempty" json:"secretFromEnv,omitempty"`
}

// Format is the format of the requests to a [Notify].
type Format string

// The formats of requests.
const (
	JSON     Format = "json"     // the fields of the event, for programs
	DingTalk Format = "dingtalk" // for a custom robot of DingTalk
	Feishu   Format = "feishu"   // for a custom bot of Feishu or Lark
	WeCom    Format = "wecom"    // for a group robot of WeCom
	Slack    Format = "slack"    // for an incoming webhook of Slack
)

// Formats lists all formats.
var Formats = []Format{JSON, DingTalk, Feishu, WeCom, Slack}

// Event is the kind of an event in a release that can be sent to a [Notify].
type Event string

// The events of a release.
const (
	Begun       Event = "begun"        // the release has begun
	StepBegun   Event = "step-begun"   // a step has begun
	StepEnded   Event = "step-ended"   // a step is done; its hold time may follow
	StepFailed  Event = "step-failed"  // a step or an abort could not be done
	GateFailed  Event = "gate-failed"  // a gate has failed
	AbortBegun  Event = "aborting"     // an abort or a rollback has begun
	AbortEnded  Event = "aborted"      // all traffic is on the old code
	NeedsPerson Event = "needs-person" // the release waits for an operator
	Finished    Event = "finished"     // the release is completed, given up or rolled back
)

// Events lists all events.
var Events = []Event{Begun, StepBegun, StepEnded, StepFailed, GateFailed, AbortBegun, AbortEnded, NeedsPerson, Finished}

// Wants reports whether the receiver gets the event.
func (n *Notify) Wants(e Event) bool { return len(n.Events) == 0 || slices.Contains(n.Events, e) }

var (
	headerNamePattern   = regexp.MustCompile(`^[A-Za-z0-9-]+$`)
	variableNamePattern = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_]*$`)
)

// maxPanelURLLength is the maximum length of the panel's URL, in bytes. The link must fit into a chat
// message.
const maxPanelURLLength = 200

func isReceiverURL(text string) bool {
	u, err := url.Parse(text)
	return err == nil && (u.Scheme == "http" || u.Scheme == "https") && u.Host != ""
}

func (n *Notify) validate(v *validationErrors, field string) {
	if n.URLFromEnv == "" {
		v.require(isReceiverURL(n.URL), field+".url", textBadReceiverURL, n.URL)
	} else {
		v.require(n.URL == "", field+".url", textTwoURLs)
		// The error omits the value, which may be the secret URL.
		v.require(variableNamePattern.MatchString(n.URLFromEnv), field+".urlFromEnv", textWantURLVariable)
	}
	formats, last := toStrings(Formats), len(Formats)-1
	v.require(n.Format == "" || slices.Contains(Formats, n.Format), field+".format", textNotFormat,
		value.Shorten(string(n.Format)), strings.Join(formats[:last], ", "), formats[last], value.Meant(string(n.Format), formats...))
	v.require(slices.Contains([]string{"", "en", "zh"}, n.Language), field+".language", textUnknownLanguage, n.Language)
	v.require(n.SecretFromEnv == "" || n.Format != WeCom && n.Format != Slack, field+".secretFromEnv", textNoSignatures, n.Format)
	v.require(n.Panel == "" || isReceiverURL(n.Panel) && len(n.Panel) <= maxPanelURLLength && !strings.ContainsAny(n.Panel, " <>?#@"), field+".panel", textBadPanelURL, n.Panel, maxPanelURLLength)
	for i, e := range n.Events {
		v.require(slices.Contains(Events, e), fmt.Sprintf("%s.events[%d]", field, i), textUnknownEvent, e, strings.Join(toStrings(Events), ", "))
	}
	for name, variable := range n.HeadersFromEnv {
		where := field + ".headersFromEnv." + name
		v.require(headerNamePattern.MatchString(name) && !strings.HasPrefix(http.CanonicalHeaderKey(name), "Bluegreen-"), where, textBadHeader, name)
		v.require(variableNamePattern.MatchString(variable), where, textBadVariable, variable)
	}
	v.require(n.SecretFromEnv == "" || variableNamePattern.MatchString(n.SecretFromEnv), field+".secretFromEnv", textBadVariable, n.SecretFromEnv)
}

func toStrings[T ~string](all []T) (names []string) {
	for _, name := range all {
		names = append(names, string(name))
	}
	return names
}
