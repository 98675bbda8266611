// Package session connects one command to the store in Nacos, as its flags say. It owns the flags
// that commands share: author, waits, hooks and dry run.
package session

import (
	"cmp"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/connect"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/printer"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/internal/usage"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/given"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/input/value"
)

// Globals contains the output and the values of the flags that all commands accept.
type Globals struct {
	Out   *printer.Printer
	Nacos *connect.NacosFlags
	// Connect opens the connection to Nacos.
	Connect connect.Opener
	// Terminal has the answers of an operator; nil if the command cannot ask.
	Terminal io.Reader
	// Commands has the commands of plans that this host was given.
	Commands *given.Set
	// Author and Note are stored with each change.
	Author, Note string
	// FlagOnPublish is the shell command to run after each publish, or "".
	OnPublish string

	hookTimeout time.Duration
}

// NewGlobals adds the global flags to the root command, and returns the place of their values.
func NewGlobals(root *cobra.Command, out *printer.Printer, open connect.Opener) *Globals {
	g := &Globals{Out: out, Nacos: connect.NewNacosFlags(), Connect: open}
	f := root.PersistentFlags()
	g.Nacos.FlagSet().VisitAll(usage.MarkConnectionFlag)
	f.AddFlagSet(g.Nacos.FlagSet())
	f.StringVarP(&out.Format, "output", "o", printer.Text, "output format: text, json or yaml")
	f.StringVar(&g.Author, "by", cmp.Or(value.Getenv("BLUE_GREEN_AUTHOR"), store.DefaultAuthor()), "author of the change, stored in the history")
	f.StringVar(&g.Note, "note", "", "reason for the change, stored in the history")
	f.StringVar(&g.OnPublish, "on-publish", value.Getenv("BLUE_GREEN_ON_PUBLISH"), "shell command to run after each publish; see bluegreen hook --help")
	f.DurationVar(&g.hookTimeout, "hook-timeout", 30*time.Second, "time limit for each run of --on-publish and --replicas-hook")
	return g
}

// NewClient returns the client for one command. Pass the command to [Client.Bind].
func (g *Globals) NewClient() *Client { return &Client{Globals: g} }
