package sdk

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

const (
	exitRecordDocuments = 16   // number of documents; with several, processes that end at the same time rarely conflict
	maxExitRecords      = 1000 // maximum boot IDs in one document; the oldest are dropped

	// exitRecordTimeout is how long a process that shuts down waits until its note is written. That takes
	// about seven requests, and a missing note needs an operator.
	exitRecordTimeout = 10 * time.Second
)

// exitRecords is the content of one of these documents.
type exitRecords struct {
	APIVersion string   `yaml:"apiVersion"`
	Boots      []string `yaml:"boots,flow"` // oldest first
}

// Validate implements the interface that [Read] needs.
func (g *exitRecords) Validate() error {
	if g.APIVersion != APIVersion {
		return &FieldError{Field: "apiVersion", Err: fmt.Errorf("%w %q", ErrUnknownVersion, g.APIVersion)}
	}
	return nil
}

func exitRecordDataID(boot string) string {
	return fmt.Sprintf("%s%d", catalog.Goodbye, crc32.ChecksumIEEE([]byte(boot))%exitRecordDocuments)
}

func parseExitRecords(dataID, text string) (*exitRecords, error) {
	g := &exitRecords{APIVersion: APIVersion}
	if text == "" {
		return g, nil
	}
	if err := Read(text, g); err != nil {
		return nil, fmt.Errorf("%s: %w", dataID, err)
	}
	return g, nil
}

// SaidGoodbye returns the boot IDs of the processes that recorded an orderly shutdown. load
// returns a document of the rules' source, or "" if it does not exist. If some documents cannot
// be read, SaidGoodbye returns an error and the boot IDs that it found in the others.
func SaidGoodbye(ctx context.Context, load func(ctx context.Context, dataID string) (string, error), boots []string) (found []string, err error) {
	documents := map[string]*exitRecords{}
	var errs []error
	for _, boot := range boots {
		id := exitRecordDataID(boot)
		if _, known := documents[id]; !known {
			documents[id] = nil
			text, err := load(ctx, id)
			if err == nil {
				documents[id], err = parseExitRecords(id, text)
			}
			if err != nil {
				errs = append(errs, err)
			}
		}
		if g := documents[id]; g != nil && slices.Contains(g.Boots, boot) {
			found = append(found, boot)
		}
	}
	return found, errors.Join(errs...)
}

// publisher is a source that processes can write to, such as sdk/nacos.Nacos.
type publisher interface {
	Load(ctx context.Context, dataID string) (string, error)
	Publish(ctx context.Context, dataID, content, old string) error
}

// recordExit writes the process's boot ID to the source if control could miss the process. A
// failure does not fail the shutdown: without the note, an operator must confirm that the process
// is dead.
func (c *Client) recordExit(ctx context.Context) {
	if c.cfg.reporter == nil || !slices.ContainsFunc(c.Rules().Channels(), (*Channel).IsActive) {
		return
	}
	limit := exitRecordTimeout
	if deadline, ok := ctx.Deadline(); ok {
		limit = min(limit, hookTimeLimit(time.Until(deadline), 1))
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := c.runHookWithLimit(ctx, shutdownHook{name: "goodbye", stop: func(ctx context.Context) error { return publishExitRecord(ctx, c.source, c.id.Boot) }}, 0)
	if err != nil {
		c.cfg.logger.Warn("bluegreen: cannot record the shutdown of this process; a release may report it as missing", "boot", c.id.Boot, "error", err)
	}
}

func publishExitRecord(ctx context.Context, source Source, boot string) error {
	notes, ok := source.(publisher)
	if !ok {
		return fmt.Errorf("the source of the rules, a %T, has no method Publish", source)
	}
	publish := notes.Publish
	if n, ok := notes.(interface {
		Swap(ctx context.Context, dataID, content, old string) error
	}); ok {
		publish = n.Swap // the same without the additional reads
	}
	id := exitRecordDataID(boot)
	for i := 1; ; i++ {
		old, err := notes.Load(ctx, id)
		if err != nil {
			return err
		}
		g, err := parseExitRecords(id, old)
		if err != nil {
			return err
		}
		g.Boots = append(g.Boots, boot)
		g.Boots = g.Boots[max(0, len(g.Boots)-maxExitRecords):]
		text, err := Render(g)
		if err != nil {
			return err
		}
		if err = publish(ctx, id, text, old); err == nil || !errors.Is(err, ErrConflict) {
			return err
		}
		if !pause.For(ctx, RandomDelay(time.Duration(min(i, 20))*10*time.Millisecond)) {
			return err
		}
	}
}
