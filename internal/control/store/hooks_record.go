package store

import (
	"context"
	"errors"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// proxyRecord is the content of that document.
type proxyRecord struct {
	APIVersion string            `yaml:"apiVersion"`
	Revision   int64             `yaml:"revision"`        // of the channel
	State      sdk.State         `yaml:"state,omitempty"` // "": no proxy follows the channel
	Share      sdk.PerColor[int] `yaml:"share,flow"`
	Publish    sdk.PublishInfo   `yaml:"publish,flow"`
}

func (h *proxyRecord) matches(p Published) bool {
	return h.State == p.State && h.Share == p.Share
}

// parseRecord returns an empty record for a damaged document, so that the next hook replaces it.
func parseRecord(text string) *proxyRecord {
	h := &proxyRecord{}
	if yaml.Unmarshal([]byte(text), h) != nil {
		return &proxyRecord{}
	}
	return h
}

// ErrProxyOutdated means that a hook has set a split for the channel before, but not the present one.
var ErrProxyOutdated = message.Declare("hook.proxy-outdated", "the proxy does not follow the share").NewError()

// saveRecord stores the split that the hooks have set.
func (s hookRunner) saveRecord(ctx context.Context, p Published) error {
	return s.Documents.Edit(ctx, catalog.Hook+p.Channel, func(text string) (string, error) {
		if parseRecord(text).matches(p) {
			return text, nil
		}
		return sdk.Render(proxyRecord{sdk.APIVersion, p.Revision, p.State, p.Share, s.Settings.newPublishInfo("hook")})
	})
}

func (s hookRunner) checkRecord(ctx context.Context, p Published) error {
	text, err := s.Documents.Load(ctx, catalog.Hook+p.Channel)
	if err != nil {
		return err
	}
	h := parseRecord(text)
	if h.State == "" || h.matches(p) || h.Revision > p.Revision {
		return nil
	}
	return textProxyDiffers.NewError(ErrProxyOutdated, h.Publish.By, h.Share.Blue, h.Share.Green, h.Revision, p.Revision, p.Share.Blue, p.Share.Green, p.State)
}

// otherProcessHookTimeout is how long a publish without a hook waits for the hook of another process.
const otherProcessHookTimeout = 10 * time.Second

// awaitHookOfOtherProcess waits until another process has set the published split, if a proxy follows the
// channel. After otherProcessHookTimeout it emits a warning.
func (s hookRunner) awaitHookOfOtherProcess(ctx context.Context, p Published) {
	for began := time.Now(); ; {
		err := s.checkRecord(ctx, p)
		if !errors.Is(err, ErrProxyOutdated) {
			return
		}
		if time.Since(began) >= min(otherProcessHookTimeout, s.Settings.Timeout) || !pause.For(ctx, s.Settings.PollInterval) {
			s.Settings.Warn(p.Channel, message.Join(message.OfError(err), warnProxy.New(p.Channel)))
			return
		}
	}
}

// Check returns an error that wraps [ErrProxyOutdated] if a hook has run for the channel before, but none
// has applied its present shares.
func (s hookRunner) Check(ctx context.Context, ch *sdk.Channel) error {
	return s.checkRecord(ctx, newPublishedEvent(ch))
}

// forgetProxy records that no proxy follows the channel any more.
func (s hookRunner) forgetProxy(ctx context.Context, ch *sdk.Channel) error {
	return s.saveRecord(ctx, Published{Channel: ch.Name, Revision: ch.Revision})
}
