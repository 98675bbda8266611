package store

import (
	"context"
	"slices"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/report/appconfig"
	"github.com/bluegreen-go/bluegreen/internal/rules/catalog"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func (c Configs) loadPins(ctx context.Context) (appconfig.Pins, error) {
	text, err := c.storage.Documents().Load(ctx, catalog.Pins+c.channel)
	if err != nil {
		return appconfig.Pins{}, err
	}
	return appconfig.ParsePins(text)
}

// editPins changes the pins, unless a runner with a higher fence has written them. change gets the pins
// that apply to the channel now.
func (c Configs) editPins(ctx context.Context, change func(*appconfig.Pins)) error {
	dataID, fence := catalog.Pins+c.channel, c.storage.settings.Fence
	return c.storage.Documents().Edit(ctx, dataID, func(text string) (string, error) {
		doc, err := c.storage.Document(ctx, c.channel)
		if err != nil {
			return "", err
		}
		pins, err := appconfig.ParsePins(text)
		if err != nil {
			return "", message.AboutDocument.NewError(dataID, err)
		}
		if !doc.IsActive() || !pins.AppliesTo(doc.Release.ID) || pins.Colors == nil {
			pins.Releases, pins.Colors = nil, map[string]appconfig.ColorPins{}
		}
		if newest := max(doc.Release.Fence, pins.Colors[sdk.Blue.String()].Fence, pins.Colors[sdk.Green.String()].Fence); newest > fence {
			return "", textOlderConfigToken.NewError(dataID, newest, fence, ErrFenced)
		}
		if doc.IsActive() {
			pins.Releases = appendMissing(pins.Releases, doc.Release.ID)
		}
		change(&pins)
		pins.Revision = max(pins.Revision+1, doc.Revision*revisionsPerPublish)
		return sdk.Render(pins)
	})
}

// revisionsPerPublish derives a revision of the pins from that of the channel. So processes accept new
// pins even if Nacos has lost the earlier ones.
const revisionsPerPublish = 100

func appendMissing[T comparable](list []T, items ...T) []T {
	for _, item := range items {
		if !slices.Contains(list, item) {
			list = append(list, item)
		}
	}
	return list
}

// ListCopies records copies before they are written, so that a crash leaves no unknown copy.
func (c Configs) ListCopies(ctx context.Context, copies []appconfig.Version) error {
	return c.editPins(ctx, func(p *appconfig.Pins) { p.Copies = appendMissing(p.Copies, copies...) })
}

// KeepPinsFor makes the present pins apply to the release that continues in the active channel.
func (c Configs) KeepPinsFor(ctx context.Context, release string) error {
	return c.editPins(ctx, func(p *appconfig.Pins) { p.Releases = appendMissing(p.Releases, release) })
}

// Pin replaces the pins of a colour, with the fence of the store.
func (c Configs) Pin(ctx context.Context, color sdk.Color, pins appconfig.ColorPins) error {
	pins.Fence = c.storage.settings.Fence
	return c.editPins(ctx, func(p *appconfig.Pins) {
		p.Colors[color.String()], p.Copies = pins, appendMissing(p.Copies, pins.Versions...)
	})
}

// CleanUp removes the pins of an idle channel, and deletes the copies that are not in keep.
func (c Configs) CleanUp(ctx context.Context, keep []appconfig.Version) error {
	var copies []appconfig.Version
	if err := c.editPins(ctx, func(p *appconfig.Pins) { copies = p.Copies }); err != nil {
		return err
	}
	removed := c.removeCopies(ctx, copies, keep)
	if len(removed) == 0 {
		return nil
	}
	return c.editPins(ctx, func(p *appconfig.Pins) {
		p.Copies = slices.DeleteFunc(p.Copies, func(v appconfig.Version) bool { return slices.Contains(removed, v) })
	})
}
