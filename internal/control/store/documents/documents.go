// Package documents reads and replaces the documents of a backend. Each write is a
// compare-and-swap, and a request is repeated while the backend is unavailable.
package documents

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// Backend stores documents.
type Backend interface {
	// Load returns a document, or "" if it does not exist.
	Load(ctx context.Context, dataID string) (string, error)
	// Publish replaces a document atomically if its current content is old. If old is "", the
	// document must not exist. The error wraps sdk.ErrConflict if the document has other content.
	Publish(ctx context.Context, dataID, content, old string) error
}

// SharedState is the state that clients of the same backend share. The zero value is ready for use.
type SharedState struct {
	revisionQueue revisionQueue
	outages       outageLog
	trees         ParseCache[*yaml.Node]

	hasBackendResponded atomic.Bool // the backend has answered a request
	lastWrittenContent  sync.Map    // document → the content that a client has published last
	givenWarnings       sync.Map    // has a key for each text of [Client.warnOnce]
}

// Client reads and replaces documents. Its methods are safe for concurrent use.
type Client struct {
	Backend Backend
	State   *SharedState
	// RetryTimeout limits how long a request is repeated. A request is not repeated if the backend has
	// never answered, or if its refusal is final.
	RetryTimeout time.Duration
	// Warn receives one text for each request that is repeated, and for each damage that blocks no command.
	Warn func(text message.Message)
}

func (c Client) warnOnce(err error) {
	if _, isRepeated := c.State.givenWarnings.LoadOrStore(err.Error(), true); !isRepeated {
		c.Warn(message.OfError(err))
	}
}

// retryInterval is the time between two attempts.
const retryInterval = time.Second

// ErrUnavailable is wrapped by the error of a request that has failed for the whole [Client.RetryTimeout].
var ErrUnavailable = errors.New("the backend is unavailable")

// Retry calls f, which uses the backend, and repeats this while the backend is unavailable. subject
// names the request in the warning.
func (c Client) Retry(ctx context.Context, subject message.Message, f func() error) error {
	warned := false
	refusalDelays := refusal.Backoff.Start()
	for began := time.Now(); ; {
		err := f()
		if err == nil {
			c.State.hasBackendResponded.Store(true)
			return nil
		}
		if errors.Is(err, sdk.ErrConflict) || ctx.Err() != nil {
			return err
		}
		if errors.Is(err, sdk.ErrPermanent) {
			reportDelay(ctx, err)
			return err
		}
		c.State.RecordOutage()
		delay := retryInterval
		if refusal.IsRepeatable(err) {
			c.State.hasBackendResponded.Store(true)
			delay = refusalDelays.Next()
		}
		if !c.State.hasBackendResponded.Load() || c.RetryTimeout == 0 {
			return err
		}
		if time.Since(began) >= c.RetryTimeout {
			return message.Error(message.OfError(err), errors.Join(err, ErrUnavailable))
		}
		if !warned {
			warned = true
			c.Warn(textRetry.New(subject, err))
		}
		if time.Since(began) >= noticeableDelay {
			reportDelay(ctx, err)
		}
		if !pause.For(ctx, delay) {
			return errors.Join(err, context.Cause(ctx))
		}
	}
}

// Load returns a document, or "" if it does not exist.
func (c Client) Load(ctx context.Context, dataID string) (text string, err error) {
	err = c.Retry(ctx, message.Text(dataID), func() error {
		text, err = c.Backend.Load(ctx, dataID)
		return err
	})
	return text, err
}

// Replace replaces a document atomically if its current content is old. After an error it reads
// the document. If the document has the new content, the publish has succeeded and only the
// response was lost. A retry after other errors is safe, because no other author writes the same
// content.
func (c Client) Replace(ctx context.Context, dataID, content, old string) error {
	return c.Retry(ctx, message.Text(dataID), func() error {
		err := c.Backend.Publish(ctx, dataID, content, old)
		if err == nil {
			return nil
		}
		if now, loadErr := c.Backend.Load(ctx, dataID); loadErr == nil && now == content {
			return nil
		}
		return err
	})
}

// MaxAttempts limits how often a change is tried again after a conflict.
const MaxAttempts = 10

// Each conflict in [Client.Edit] is the success of another writer, and all channels write the index. So the attempts must
// outnumber the writers, and their delays must spread them over more than the time of a request.
const (
	maxEditAttempts = 64
	maxEditDelay    = time.Second
)

// Edit replaces a document that has several writers with the result of edit. It starts again after
// a conflict.
//
// The first attempt assumes that the document still has the content that a client wrote last,
// which saves a read. If edit then fails or changes nothing, Edit reads the document and calls
// edit again.
func (c Client) Edit(ctx context.Context, dataID string, edit func(text string) (string, error)) error {
	last, _ := c.State.lastWrittenContent.Load(dataID)
	if text, _ := last.(string); text != "" {
		if next, err := edit(text); err == nil && next != text {
			if err = c.write(ctx, dataID, next, text); !errors.Is(err, sdk.ErrConflict) {
				return err
			}
		}
	}
	for i := 1; ; i++ {
		text, err := c.Load(ctx, dataID)
		if err != nil {
			return fmt.Errorf("%s: %w", dataID, err)
		}
		next, err := edit(text)
		if err != nil || next == text {
			return err
		}
		if err = c.write(ctx, dataID, next, text); !errors.Is(err, sdk.ErrConflict) || i == maxEditAttempts {
			return err
		}
		if !pause.For(ctx, sdk.RandomDelay(min(time.Duration(i*i)*10*time.Millisecond, maxEditDelay))) {
			return errors.Join(err, context.Cause(ctx))
		}
	}
}

// write publishes a document and remembers its content for the next Edit.
func (c Client) write(ctx context.Context, dataID, content, old string) error {
	err := c.Replace(ctx, dataID, content, old)
	if err != nil {
		content = "" // unknown
	}
	c.State.lastWrittenContent.Store(dataID, content)
	return err
}
