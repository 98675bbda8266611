// Package given knows which commands of a plan a runner may execute.
//
// A plan is stored in Nacos, where others can edit it. So a runner executes only the commands that are in its [Set]: those
// that its host has applied or accepted, and those of the plans and templates in its working directory.
package given

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/control/outbound"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/message/secret"
)

// Purpose says why a runner executes a [Command]. A text is given for one purpose only.
type Purpose string

// The purposes.
const (
	Deployment   Purpose = "deployment"
	Gate         Purpose = "gate"
	Notification Purpose = "notification"
)

// Command is a shell command or an HTTP request of a plan.
type Command struct {
	Channel string
	Purpose Purpose
	Field   string // names it for people, such as deploy.command

	line      string // of a shell command
	url       string
	variables string // the fields that send variables with the request
}

// Of returns the commands of a plan without stages.
func Of(p *plan.Plan) []Command {
	all := OfDeployment(p)
	for i := range p.Gates {
		all = append(all, OfGate(p.Channel, &p.Gates[i])...)
	}
	for i := range p.Notify {
		all = append(all, OfReceiver(p.Channel, &p.Notify[i])...)
	}
	return all
}

// OfDeployment returns the command of deploy.command or deploy.url, if the plan has one.
func OfDeployment(p *plan.Plan) (all []Command) {
	for _, e := range p.Deploy.Effects() {
		if e.Command != "" || e.URL != "" {
			all = append(all, Command{Channel: p.Channel, Purpose: Deployment, Field: e.Field, line: e.Command, url: e.URL})
		}
	}
	return all
}

// OfGate returns the shell commands and the requests of a gate.
func OfGate(channel string, g *plan.Gate) (all []Command) {
	effects := g.Effects()
	for _, e := range effects {
		c := Command{Channel: channel, Purpose: Gate, Field: "gate " + g.Name, line: e.Command, url: e.URL}
		if e.URL != "" {
			c.variables = describeVariables(effects)
		}
		if e.Command != "" || e.URL != "" {
			all = append(all, c)
		}
	}
	return all
}

// OfReceiver returns the request to a receiver, if it reads variables. Without them, it sends only what the readers of
// Nacos know already.
func OfReceiver(channel string, n *plan.Notify) []Command {
	effects := n.Effects()
	if !slices.ContainsFunc(effects, func(e plan.Effect) bool { return e.Variable != "" }) {
		return nil
	}
	return []Command{{Channel: channel, Purpose: Notification, Field: "notify", url: n.URL, variables: describeVariables(effects)}}
}

// describeVariables lists the fields that name a variable. A URL shows its own variables.
func describeVariables(effects []plan.Effect) string {
	var fields []string
	for _, e := range effects {
		if _, field, _ := strings.Cut(e.Field, "."); strings.Contains(field, "FromEnv") {
			fields = append(fields, field+"="+e.Variable)
		}
	}
	return strings.Join(fields, " ")
}

// ID returns a hash of all that the command does, and of its channel and purpose.
func (c Command) ID() string {
	return fmt.Sprintf("%x", sha256.Sum256(fmt.Appendf(nil, "%q", []string{c.Channel, string(c.Purpose), c.line, c.url, c.variables})))
}

// String returns the field and the text on one line, for a person who decides whether to execute it. It omits only
// credentials that are plain words.
func (c Command) String() string { return c.format(secret.HideCredentials) }

// Redacted is like [Command.String], without anything that may be a secret, such as the path of a URL.
func (c Command) Redacted() string { return c.format(outbound.RedactURLs) }

func (c Command) format(hide func(string) string) string {
	text := strings.TrimSpace(hide(c.line+c.url) + " " + c.variables)
	if strings.ContainsFunc(text, func(r rune) bool { return !strconv.IsPrint(r) }) { // it could hide text on a terminal
		text = strconv.Quote(text)
	}
	return c.Field + ": " + text
}
