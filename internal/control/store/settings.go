package store

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"os"
	"os/user"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/message/reader"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// settings has the options of a store. The function store.WithX documents each of them.
type settings struct {
	Author           string
	Note             string
	Fence            int64
	ExpectedRevision int64   // see WithDecidedOn
	Course           *Course // nil: as the channel's document says

	PollInterval       time.Duration
	ProgressInterval   time.Duration
	TransitTime        time.Duration // see WithSettle
	IsTransitTimeSet   bool
	QuietTime          time.Duration
	IsQuietTimeSet     bool          // the quiet time then always applies
	ConsumeGracePeriod time.Duration // see WithLinger
	AbortLimit         time.Duration
	Timeout            time.Duration
	RetryTimeout       time.Duration

	Force              bool
	AllowMixedVersions bool
	AllowNeutral       bool

	Replicas               map[string]int
	AddedOrRemovedServices []string
	DeadBootIDs            map[string]bool
	Inventory              *InventorySource

	Observers               []func(Event)
	Hooks                   []Hook
	ListConsumersWithoutSDK func(ctx context.Context) (map[string][]string, error)
	ListInstances           func(ctx context.Context, services []string) (map[string][]Instance, error) // see WithRegistry
	UseDubboRules           func(namespace string, use func(DubboRules) error) error                    // see WithDubboRules
}

// Hook is a function that runs after each publish.
type Hook struct {
	Timeout time.Duration
	Call    func(context.Context, Published) error
}

// defaultSettings returns the settings of a store without options.
func defaultSettings() *settings {
	return &settings{
		Author: DefaultAuthor(), PollInterval: 500 * time.Millisecond, QuietTime: DefaultQuietTime,
		AbortLimit: DefaultAbortLimit, Timeout: DefaultTimeout, RetryTimeout: 30 * time.Second,
	}
}

// Default durations of the waits of a Store.
const (
	DefaultClientTimeout = 3 * time.Second  // see WithClientTimeout
	DefaultQuietTime     = 10 * time.Second // see WithQuiet
	DefaultAbortLimit    = 30 * time.Second // see WithAbortLimit
	DefaultTimeout       = 2 * time.Minute  // see WithTimeout
)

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

// Instance is an instance of a service in the registry, as callers see it.
type Instance struct {
	Address string // host:port
	Color   sdk.Color
	// IsExternal means that the instance has no SDK. With a colour, it needs a guard.
	IsExternal bool
	// DubboVersion is the version of Dubbo in its record; "" if it has none.
	DubboVersion string
}

// emit passes an event to all observers.
func (s *settings) emit(e Event) {
	for _, f := range s.Observers {
		f(e)
	}
}

// newPublishInfo returns the author, time and note of a publish. No two results are the same.
func (s *settings) newPublishInfo(note string) sdk.PublishInfo {
	if s.Note != "" {
		note += ": " + s.Note
	}
	var nonce [6]byte
	_, _ = rand.Read(nonce[:]) // never fails since Go 1.24
	return sdk.PublishInfo{By: s.Author, At: time.Now().UTC().Truncate(time.Second), Note: note, Nonce: hex.EncodeToString(nonce[:])}
}

// checkExpectedRevision returns an error if the document is not the one of WithDecidedOn.
func (s *settings) checkExpectedRevision(doc Doc) error {
	if at := s.ExpectedRevision; at != 0 && at != doc.Revision {
		return textNewerRevision.NewError(doc.Name, doc.Revision, doc.Publish.By, reader.Note(doc.Publish.Note), at, sdk.ErrConflict)
	}
	return nil
}

// Warn emits a warning. channel is "" if the warning is about another document.
func (s *settings) Warn(channel string, text message.Message) {
	s.emit(Warned{Channel: channel, Text: text})
}
