package health

import (
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// State is the content of /state. Later versions may add names, but do not change the meaning of
// existing ones.
type State struct {
	Identity Identity  `json:"identity"`
	At       time.Time `json:"at"`
	Ready    bool      `json:"ready"`
	Origin   string    `json:"origin"` // origin of the rules: not-loaded, source, file, assumed
	Index    int64     `json:"index"`  // revision of the index that the whole process follows; 0: not yet converged
	Leaving  bool      `json:"leaving"`
	Adapters []string  `json:"adapters"` // rpc, mq, job, …
	Problems []string  `json:"problems"` // errors in the rules that were read
	Source   Link      `json:"source"`   // connection to the source of the rules
	Empty    bool      `json:"empty"`    // the source has no index: nothing was published there
	Reporter Link      `json:"reporter"` // connection for the agent reports
	Channels []Channel `json:"channels"`
	Stats    Stats     `json:"stats"`
}

// Identity identifies the process.
type Identity struct {
	Service string    `json:"service"`
	Color   sdk.Color `json:"color"` // empty: neutral
	Version string    `json:"version"`
	Host    string    `json:"host"`
	PID     int       `json:"pid"`
	Boot    string    `json:"boot"` // new at each start
	Start   time.Time `json:"start"`
}

// Link is the state of the connection to the source or to the reporter.
type Link struct {
	Location string     `json:"location"`        // empty if unknown
	Error    string     `json:"error"`           // of the last request; empty: it succeeded, or there was none
	Since    *time.Time `json:"since,omitempty"` // start of the outage
}

func toLink(l sdk.Link) Link {
	out := Link{Location: l.Location}
	if l.Err != nil {
		out.Error, out.Since = l.Err.Error(), &l.Since
	}
	return out
}

// Channel is the state of a channel in the process.
type Channel struct {
	Name      string                  `json:"channel"`
	State     sdk.State               `json:"state"`
	Revision  int64                   `json:"revision"` // revision of the rules that the process has
	Hash      string                  `json:"hash"`     // hash of the document that was read
	Member    bool                    `json:"member"`   // the channel lists the service of the process
	Share     sdk.PerColor[int]       `json:"share"`
	Stage     sdk.PerColor[sdk.Stage] `json:"stage"`
	Converged bool                    `json:"converged"` // the process follows the revision and sees its effect
	Blind     []string                `json:"blind"`     // parts that do not follow the rules yet, and colours that the process does not see
	InFlight  sdk.PerColor[int64]     `json:"inFlight"`  // in-flight requests
	Starts    sdk.PerColor[int64]     `json:"starts"`    // in the life of the process
}

// Stats counts events in the life of the process.
type Stats struct {
	Applied      int64 `json:"applied"` // snapshots of the rules
	Refused      int64 `json:"refused"` // documents that were rejected
	Reports      int64 `json:"reports"` // agent reports sent
	ReportErrors int64 `json:"reportErrors"`
	LoadErrors   int64 `json:"loadErrors"` // failed attempts to read the source
	Panics       int64 `json:"panics"`     // panics of subscribers and parts
}

// StateOf returns the current state of a client.
func StateOf(client *sdk.Client) State {
	rules, r, stats, links := client.Rules(), client.State(), client.Stats(), client.Links()
	ready, _ := Ready(client)
	s := State{
		Identity: Identity{
			Service: r.Identity.Service, Color: r.Identity.Color, Version: r.Identity.Version,
			Host: r.Identity.Host, PID: r.Identity.PID, Boot: r.Identity.Boot, Start: r.Identity.Start,
		},
		At: r.At, Ready: ready, Origin: r.Origin.String(), Index: r.Index, Leaving: r.Leaving,
		Adapters: nonNilList(r.Caps), Problems: nonNilList(message.Strings(r.Problems)), Channels: []Channel{},
		Source: toLink(links.Source), Empty: links.Empty, Reporter: toLink(links.Reporter),
		Stats: Stats{
			Applied: stats.Applied, Refused: stats.Refused, Reports: stats.Reports,
			ReportErrors: stats.ReportErrors, LoadErrors: stats.LoadErrors, Panics: stats.Panics,
		},
	}
	for _, c := range r.Channels {
		out := Channel{
			Name: c.Channel, Revision: c.Revision, Hash: c.Hash, Converged: c.Converged == c.Revision,
			Blind: nonNilList(message.Strings(c.Blind)), InFlight: c.InFlight, Starts: c.Starts,
		}
		if ch := rules.Channel(c.Channel); ch != nil && ch.Revision == c.Revision {
			out.State, out.Share, out.Stage, out.Member = ch.State, ch.Share, ch.Stage, ch.Has(r.Identity.Service)
		}
		s.Channels = append(s.Channels, out)
	}
	return s
}

// nonNilList returns an empty list instead of nil, so that JSON never contains null.
func nonNilList(s []string) []string {
	if s == nil {
		return []string{}
	}
	return s
}
