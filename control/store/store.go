package store

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"fmt"
	"os"
	"os/user"
	"slices"
	"sync"
	"time"

	"github.com/bluegreen-go/bluegreen/control/internal/documents"
	"github.com/bluegreen-go/bluegreen/control/internal/fleet"
	"github.com/bluegreen-go/bluegreen/control/internal/roster"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Store reads and changes channels. Create one with [New]. All methods are safe for concurrent
// use. A Store remembers the processes that it has seen, per channel and release, and reports
// those that disappear as missing.
type Store struct {
	backend Backend
	cfg     config
	shared  *shared
}

type shared struct {
	documents documents.State
	goodbyes  roster.Goodbyes
	mu        sync.Mutex // guards rosters
	rosters   map[string]*roster.Roster
	hooking   sync.Mutex           // held while hooks run; guards hooked
	hooked    map[string]Published // by channel: the last publish for which all hooks have succeeded
}

type config struct {
	author      string
	note        string
	poll        time.Duration
	settleTime  time.Duration
	settleFixed bool // an option has set settleTime
	quiet       time.Duration
	// quietFixed is true if the operator has set quiet. The quiet time then always applies.
	quietFixed         bool
	consumeGrace       time.Duration
	abort              time.Duration
	timeout            time.Duration
	retryFor           time.Duration
	force              bool
	allowMixedVersions bool
	allowNeutral       bool
	replicas           map[string]int
	changing           []string // see [WithChangingServices]
	dead               map[string]bool
	fence              int64
	observers          []func(Event)
	hooks              []hook
	plainConsumers     func(ctx context.Context) (map[string][]string, error)
	registry           func(ctx context.Context, services []string) (map[string][]Instance, error)
	alive              map[string]map[string]bool
	inventory          *inventorySource
	progress           time.Duration
	decided            int64
}

// Option configures a [Store].
type Option interface{ apply(*config) }

type optionFunc func(*config)

func (f optionFunc) apply(c *config) { f(c) }

// WithAuthor sets the author of the published documents. The default is user@host.
func WithAuthor(name string) Option { return optionFunc(func(c *config) { c.author = name }) }

// WithNote adds the reason for the change to documents and history.
func WithNote(note string) Option { return optionFunc(func(c *config) { c.note = note }) }

// WithPoll sets the longest interval between two reads of the process reports during a wait. The
// default is 500 ms. A wait begins with shorter intervals.
func WithPoll(d time.Duration) Option { return optionFunc(func(c *config) { c.poll = d }) }

// Default durations of the waits of a [Store].
const (
	DefaultClientTimeout = 3 * time.Second  // see [WithClientTimeout]
	DefaultQuiet         = 10 * time.Second // see [WithQuiet]
	DefaultAbortLimit    = 30 * time.Second // see [WithAbortLimit]
	DefaultTimeout       = 2 * time.Minute  // see [WithTimeout]
)

// WithClientTimeout sets the longest time that a caller waits for a response. The default is the
// longest timeout that processes report, between 3 s and 20 s. The store waits for this time plus 1 s
// between the two zero rounds of a close, and after an activation.
func WithClientTimeout(d time.Duration) Option { return WithSettle(d + time.Second) }

// WithSettle sets the whole wait that [WithClientTimeout] derives from the client timeout.
func WithSettle(d time.Duration) Option {
	return optionFunc(func(c *config) { c.settleTime, c.settleFixed = d, true })
}

// WithQuiet sets how long no work may start on a colour that is out before the colour is
// certified. Add the poll interval of callers without the SDK. Without this option, the time is
// 10 s if there may be callers that do not report; otherwise one new round of reports is enough.
func WithQuiet(d time.Duration) Option {
	return optionFunc(func(c *config) { c.quiet, c.quietFixed = d, true })
}

// WithLinger sets how long a colour with share 0 continues to consume, so that messages that are
// still on their way reach it. The default is 0.
func WithLinger(d time.Duration) Option { return optionFunc(func(c *config) { c.consumeGrace = d }) }

// WithAbortLimit sets how long an abort waits for the colour to finish its work. The default is
// 30 s.
func WithAbortLimit(d time.Duration) Option { return optionFunc(func(c *config) { c.abort = d }) }

// WithRetryTimeout sets how long the store retries a read or a publish when the backend does not
// respond. The default is 30 s. A cluster that elects a leader, or a client that switches to
// another server, is available again within seconds. The store does not retry if the backend has
// never responded to it, or if the backend refuses the request.
func WithRetryTimeout(d time.Duration) Option { return optionFunc(func(c *config) { c.retryFor = d }) }

// WithTimeout limits each wait. The default is 2 minutes. An outage of the backend does not count,
// up to the limit of [WithRetryTimeout], and neither do the 45 s after it in which processes
// reconnect.
func WithTimeout(d time.Duration) Option { return optionFunc(func(c *config) { c.timeout = d }) }

// WithForce lets an operation continue after a wait that has exceeded its limit. The [Passed]
// event and the certificate list the ignored blockers, and the certificate does not say that the
// colour is drained.
func WithForce(on bool) Option { return optionFunc(func(c *config) { c.force = on }) }

// WithMixedVersions lets a release continue and finish while the processes of a service report
// different versions. After the next publish, processes of any version get calls.
func WithMixedVersions(on bool) Option {
	return optionFunc(func(c *config) { c.allowMixedVersions = on })
}

// WithNeutral lets a release continue although processes of the channel have no colour. Such
// processes get calls where no process with a colour is live, and are never drained.
func WithNeutral(on bool) Option { return optionFunc(func(c *config) { c.allowNeutral = on }) }

// WithReplicas sets the least number of processes of each colour that is in, by "service" or
// "service/colour". The default is 1. For a deployment, the default is the number of processes
// that the colour had when it was certified.
func WithReplicas(n map[string]int) Option { return optionFunc(func(c *config) { c.replicas = n }) }

// WithDead declares processes dead by their boot ids. Operations do not wait for them.
func WithDead(boots ...string) Option {
	return optionFunc(func(c *config) {
		dead := map[string]bool{}
		for b := range c.dead {
			dead[b] = true
		}
		for _, b := range boots {
			dead[b] = true
		}
		c.dead = dead
	})
}

// WithObserver adds a function that receives each event. The goroutine that runs the operation
// calls it.
func WithObserver(f func(Event)) Option {
	return optionFunc(func(c *config) {
		c.observers = append(slices.Clip(c.observers), f)
	})
}

// WithFence sets the fence of a store that a release runner uses. Such a store publishes a
// channel's document only if the fence in the document is not higher, and writes its own fence
// into the document. A store without a fence always publishes and raises the fence, so that a
// runner cannot overwrite the change of an operator who intervenes.
func WithFence(fence int64) Option { return optionFunc(func(c *config) { c.fence = fence }) }

// WithDecidedOn sets the revision of the channel on which the operator has based the decision. An
// operation does not begin if the channel has another revision by then. The error wraps
// sdk.ErrConflict and names the author of the newer revision.
func WithDecidedOn(revision int64) Option {
	return optionFunc(func(c *config) { c.decided = revision })
}

// New returns a store over a backend.
func New(backend Backend, opts ...Option) *Store {
	s := &Store{backend: backend, shared: &shared{rosters: map[string]*roster.Roster{}, hooked: map[string]Published{}}, cfg: config{
		author: DefaultAuthor(), poll: 500 * time.Millisecond, quiet: DefaultQuiet,
		abort: DefaultAbortLimit, timeout: DefaultTimeout, retryFor: 30 * time.Second,
	}}
	return s.With(opts...)
}

// With returns a store with additional options. It shares the state of s, such as the processes
// that s has seen.
func (s *Store) With(opts ...Option) *Store {
	next := &Store{backend: s.backend, cfg: s.cfg, shared: s.shared}
	for _, o := range opts {
		o.apply(&next.cfg)
	}
	return next
}

// DefaultAuthor returns user@host of this process.
func DefaultAuthor() string {
	name, host := "unknown", "unknown"
	if u, err := user.Current(); err == nil {
		name = u.Username
	}
	if h, err := os.Hostname(); err == nil {
		host = h
	}
	return name + "@" + host
}

func (s *Store) emit(e Event) {
	for _, f := range s.cfg.observers {
		f(e)
	}
}

// need returns the least number of processes that a colour of a service must have.
func (s *Store) need(service string, color sdk.Color) int {
	if n, isSet := s.replicasOf(service, color); isSet {
		return n
	}
	return 1
}

// hasReplicas reports whether an operator has set the number of processes of a colour of a
// service.
func (s *Store) hasReplicas(service string, color sdk.Color) bool {
	_, isSet := s.replicasOf(service, color)
	return isSet
}

// Doc is the current document of a channel in the backend.
type Doc struct {
	*sdk.Channel
	Text  string // as published
	Hash  string // hash of Text, as processes report it
	Index int64  // revision of an index that has the channel's revision; 0: there is none
}

// followed returns the part of the document that processes report when they follow it.
func (d Doc) followed() fleet.Document {
	return fleet.Document{Channel: d.Channel, Hash: d.Hash, Index: d.Index}
}

// Document returns a channel's document. The error wraps [ErrNotFound] if there
// is none.
func (s *Store) Document(ctx context.Context, channel string) (Doc, error) {
	text, err := s.documents().Load(ctx, sdk.ChannelDataID(channel))
	if err != nil {
		return Doc{}, fmt.Errorf("channel %s: %w", channel, err)
	}
	if text == "" {
		return Doc{}, fmt.Errorf("channel %s: %w", channel, ErrNotFound)
	}
	ch, err := sdk.ParseChannel(text)
	if err != nil {
		return Doc{}, fmt.Errorf("channel %s: %w", channel, err)
	}
	if ch.Name != channel {
		return Doc{}, fmt.Errorf("channel %s: %w: %q", channel, sdk.ErrWrongName, ch.Name)
	}
	return Doc{Channel: ch, Text: text, Hash: sdk.DocumentHash(text)}, nil
}

func (s *Store) publishInfo(note string) sdk.PublishInfo {
	if s.cfg.note != "" {
		note += ": " + s.cfg.note
	}
	var nonce [6]byte
	_, _ = rand.Read(nonce[:]) // never fails since Go 1.24
	return sdk.PublishInfo{By: s.cfg.author, At: time.Now().UTC().Truncate(time.Second), Note: note, Nonce: hex.EncodeToString(nonce[:])}
}
