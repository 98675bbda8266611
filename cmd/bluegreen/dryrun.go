package main

import (
	"context"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"

	"github.com/spf13/cobra"

	"github.com/bluegreen-go/bluegreen/control/store"
	"github.com/bluegreen-go/bluegreen/control/view"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// writing lists the commands that publish documents. They have the flag --dry-run.
var writing = map[string]bool{
	"channel create": true, "channel set": true, "channel delete": true, "activate": true, "open": true, "share": true, "promote": true, "close": true,
	"abort": true, "undo": true, "finish": true, "repair": true, "settings": true, "override": true, "apply": true,
	"pause": true, "resume": true, "retry": true, "give-up": true,
	"gray set": true, "list put": true, "zero": true, "lift": true, "pass revoke": true,
	"line add": true, "line swap": true, "line percent": true, "line rollback": true, "line zero": true, "line lift": true, "line gray": true, "line retire": true, "line repair": true,
	"lane set": true, "lane header": true,
	"job run": true, "job hold": true, "job release": true, "mq prepare": true, "mq commit": true, "mq rekey": true, "mq retire": true, "mq lanes": true,
}

// dryRunFlags adds the flag to all commands that write.
func (a *app) dryRunFlags(root *cobra.Command) {
	for _, c := range root.Commands() {
		if a.dryRunFlags(c); writing[strings.TrimPrefix(c.CommandPath(), "bluegreen ")] {
			c.Flags().BoolVar(&a.dryRun, "dry-run", false, "publish nothing: show what would be published if every process converged at once")
		}
	}
}

// Write is a document that a dry run would have written.
type Write struct {
	DataID string `json:"dataId"`
	Before string `json:"before"`
	After  string `json:"after"`
}

// rehearsal is a backend for dry runs. It keeps writes in memory, and reports that the processes
// follow them at once. It is safe for concurrent use.
type rehearsal struct {
	store.Backend

	mu     sync.Mutex
	docs   map[string]string
	writes []Write
}

// Load implements [store.Backend].
func (r *rehearsal) Load(ctx context.Context, dataID string) (string, error) {
	r.mu.Lock()
	text, written := r.docs[dataID]
	r.mu.Unlock()
	if written {
		return text, nil
	}
	return r.Backend.Load(ctx, dataID)
}

// Publish implements [store.Backend].
func (r *rehearsal) Publish(ctx context.Context, dataID, content, old string) error {
	now, err := r.Load(ctx, dataID)
	if err != nil {
		return err
	}
	if now != old {
		return fmt.Errorf("%s: %w", dataID, sdk.ErrConflict)
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	r.docs[dataID] = content
	r.writes = append(r.writes, Write{dataID, old, content})
	return nil
}

// Agents implements [store.Backend]. It returns the reports of the live processes as if they
// already followed the written documents.
func (r *rehearsal) Agents(ctx context.Context) ([]sdk.Report, error) {
	reports, err := r.Backend.Agents(ctx)
	if err != nil {
		return reports, err
	}
	text, err := r.Load(ctx, sdk.IndexDataID)
	if err != nil || text == "" {
		return reports, err
	}
	ix, err := sdk.ParseIndex(text)
	if err != nil {
		return reports, nil //nolint:nilerr // the reader of the index reports the error
	}
	for name := range ix.Channels {
		text, err := r.Load(ctx, sdk.ChannelDataID(name))
		if err != nil {
			return reports, err
		}
		ch, err := sdk.ParseChannel(text)
		if err != nil {
			continue // the command that reads the channel reports the error
		}
		for i := range reports {
			follow(&reports[i], ch, text, ix.Revision)
		}
	}
	return reports, nil
}

func follow(rep *sdk.Report, ch *sdk.Channel, text string, index int64) {
	rep.Index = max(rep.Index, index)
	was, _ := rep.Of(ch.Name)
	now := sdk.ChannelReport{Channel: ch.Name, Revision: ch.Revision, Hash: sdk.DocumentHash(text), Converged: ch.Revision, Starts: was.Starts}
	channels := []sdk.ChannelReport{now}
	for _, c := range rep.Channels {
		if c.Channel != ch.Name {
			channels = append(channels, c)
		}
	}
	rep.Channels = channels
}

// rehearse calls f with a rehearsal and prints the documents that f would write.
func (a *app) rehearse(c *Connection, opts []store.Option, f func(s *store.Store, c *Connection) error) error {
	r := &rehearsal{Backend: c.Backend, docs: map[string]string{}}
	out := a.streams.Out
	a.streams.Out = io.Discard // discard messages about work that was not done
	opts = append(opts,
		store.WithAuthor(a.by), store.WithNote(a.note), store.WithObserver(a.rehearsed),
		// Report each wait that would block now, and continue as if it had passed.
		store.WithForce(true), store.WithTimeout(time.Millisecond), store.WithPoll(time.Millisecond),
		store.WithSettle(0), store.WithQuiet(0), store.WithLinger(0), store.WithAbortLimit(time.Second),
	)
	err := f(store.New(r, opts...), &Connection{Backend: r, Instances: c.Instances, Brokers: c.Brokers})
	a.streams.Out = out
	if a.machine() {
		if err == nil {
			err = a.value(append([]Write{}, r.writes...))
		}
		return err
	}
	for _, w := range r.writes {
		a.printf("%s", w)
	}
	if err == nil && len(r.writes) == 0 {
		a.printf("nothing would be written\n")
	}
	return err
}

// String returns the change of the document as text. It returns "" for the history, which only
// repeats the documents.
func (w Write) String() string {
	if strings.HasPrefix(w.DataID, store.HistoryPrefix) {
		return ""
	}
	return "would write " + w.DataID + "\n" + view.Compare(w.Before, w.After) + "\n"
}

// rehearsed reports the events that describe the present state: warnings, and waits that would
// block now.
func (a *app) rehearsed(e store.Event) {
	switch e := e.(type) {
	case store.Warned:
		a.progress(e)
	case store.Passed:
		for _, h := range e.Forced {
			fmt.Fprintf(a.streams.Err, "%s: would wait for %s: %s\n", e.Channel, e.What, h)
		}
	}
}
