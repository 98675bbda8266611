package store

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"gopkg.in/yaml.v3"

	"github.com/bluegreen-go/bluegreen/internal/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// hookPrefix + channel is the name of the document with the split that a hook has set last. By it,
// a store without hooks knows that a proxy must follow the channel. The document has no command:
// write access to the backend must not run code at the proxy.
const hookPrefix = "bluegreen.hook."

// hookRecord is the content of that document.
type hookRecord struct {
	APIVersion string            `yaml:"apiVersion"`
	Revision   int64             `yaml:"revision"`        // of the channel
	State      sdk.State         `yaml:"state,omitempty"` // "": no proxy follows the channel
	Share      sdk.PerColor[int] `yaml:"share,flow"`
	Publish    sdk.PublishInfo   `yaml:"publish,flow"`
}

func (h *hookRecord) matches(p Published) bool { return h.State == p.State && h.Share == p.Share }

// parseHookRecord returns an empty record for a damaged document, so that the next hook replaces it.
func parseHookRecord(text string) *hookRecord {
	h := &hookRecord{}
	if yaml.Unmarshal([]byte(text), h) != nil {
		return &hookRecord{}
	}
	return h
}

// ErrHookBehind means that a hook has set a split for the channel before, but not the present one.
var ErrHookBehind = errors.New("the proxy does not follow the share")

// recordHook stores the split that the hooks have set.
func (s *Store) recordHook(ctx context.Context, p Published) error {
	return s.Edit(ctx, hookPrefix+p.Channel, func(text string) (string, error) {
		if parseHookRecord(text).matches(p) {
			return text, nil
		}
		return sdk.Render(hookRecord{sdk.APIVersion, p.Revision, p.State, p.Share, s.publishInfo("hook")})
	})
}

// ForgetHooks records that no proxy follows the channel any more, until a hook runs again.
func (s *Store) ForgetHooks(ctx context.Context, channel string) error {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return err
	}
	return s.recordHook(ctx, Published{Channel: channel, Revision: doc.Revision})
}

// CheckHooks returns an error that wraps [ErrHookBehind] if a hook of any store has run for the
// channel before, but none has set its present split.
func (s *Store) CheckHooks(ctx context.Context, channel string) error {
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return err
	}
	return s.checkHookRecord(ctx, publishedOf(doc.Channel))
}

func (s *Store) checkHookRecord(ctx context.Context, p Published) error {
	text, err := s.Load(ctx, hookPrefix+p.Channel)
	if err != nil {
		return err
	}
	h := parseHookRecord(text)
	if h.State == "" || h.matches(p) || h.Revision > p.Revision {
		return nil
	}
	return fmt.Errorf("%w: %s has set it to %d:%d at revision %d, but revision %d has %d:%d and is %s",
		ErrHookBehind, h.Publish.By, h.Share.Blue, h.Share.Green, h.Revision, p.Revision, p.Share.Blue, p.Share.Green, p.State)
}

// hookWait is how long a publish without a hook waits for the hook of another process.
const hookWait = 10 * time.Second

// awaitOtherHook waits until another process has set the published split, if a proxy follows the
// channel. After hookWait it emits a warning.
func (s *Store) awaitOtherHook(ctx context.Context, p Published) {
	if strings.HasPrefix(p.Step, "probe") {
		return // the split has not changed
	}
	for began := time.Now(); ; {
		err := s.checkHookRecord(ctx, p)
		if !errors.Is(err, ErrHookBehind) {
			return
		}
		if time.Since(began) >= min(hookWait, s.cfg.timeout) || !pause.For(ctx, s.cfg.poll) {
			s.emit(Warned{p.Channel, err.Error() + "; " + hookAdvice(p.Channel)})
			return
		}
	}
}

func hookAdvice(channel string) string {
	return "run bluegreen hook " + channel + " --on-publish COMMAND, or --forget if there is no proxy any more"
}

// lintHooks returns a problem if the proxy does not follow the channel.
func (s *Store) lintHooks(ctx context.Context, ch *sdk.Channel) []Finding {
	if err := s.checkHookRecord(ctx, publishedOf(ch)); errors.Is(err, ErrHookBehind) {
		return []Finding{{Problem, "channel " + ch.Name, err.Error(), hookAdvice(ch.Name)}}
	}
	return nil
}

// SyncHooks calls the hooks with the present rules of the channel, unless this store has done so
// and no other one has set another split since. Call it repeatedly to follow the publishes of other
// operators. Unlike an operation, it returns the errors of the hooks.
func (s *Store) SyncHooks(ctx context.Context, channel string) (Doc, error) {
	s.shared.hooking.Lock()
	defer s.shared.hooking.Unlock()
	doc, err := s.Document(ctx, channel)
	if err != nil {
		return doc, err
	}
	p, last := publishedOf(doc.Channel), s.shared.hooked[channel]
	isSame := p.State == last.State && p.Share == last.Share && p.Stage == last.Stage
	if p.Revision < last.Revision || isSame && !errors.Is(s.checkHookRecord(ctx, p), ErrHookBehind) {
		return doc, nil
	}
	return doc, errors.Join(s.callHooks(ctx, p)...)
}

// publishedOf returns the event of a past publish.
func publishedOf(ch *sdk.Channel) Published {
	return Published{Channel: ch.Name, Revision: ch.Revision, Step: "hook", State: ch.State, Share: ch.Share, Stage: ch.Stage}
}
