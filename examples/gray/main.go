// Command gray releases new code to selected users: first to a tester with a pass, and then to one
// ring of tenants after the other. At the end a fault moves all users back to the old code.
//
//	go run ./examples/gray
//
// It ends within seconds. The exit code is 0 if every request reached the expected colour. No
// server is needed: the rules are in memory, and the services are HTTP handlers in this process.
package main

import (
	"context"
	"crypto/ed25519"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The rules of the release, in the format of bluegreen gray set.
const grayRules = `
key: x-tenant                # identifies the tenant
attributes: [x-tenant, x-user, x-app-version]
entry:
  - name: old-apps
    comment: the new code cannot serve them yet
    when: [{attribute: x-app-version, version: {below: 2.3.0}}]
    color: green
rings:                       # the share opens them one after the other
  - {name: G0, upTo: 20, in: [own, demo]}
  - {name: G1, upTo: 40, in: [friend]}
  - {name: G2, upTo: 100}    # all other tenants
`

func main() {
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
	defer cancel()
	if err := run(ctx, os.Stdout); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, out io.Writer) (err error) {
	memory := store.NewMemory()
	shop, err := startShop(memory)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, shop.close()) }()
	d := &demo{ctx: ctx, out: out, shop: shop, store: store.New(memory, store.WithAuthor("lead"),
		store.WithSettle(0), store.WithQuiet(100*time.Millisecond), store.WithPoll(20*time.Millisecond))}
	for _, part := range []func() error{d.startRelease, d.admitTester, d.openRings, d.handleFault} {
		if err := part(); err != nil {
			return err
		}
	}
	return nil
}

type demo struct {
	ctx   context.Context //nolint:containedctx // of the whole program
	out   io.Writer
	shop  *shop
	store *store.Store
}

// startRelease drains blue for the new code and then opens it without a share.
func (d *demo) startRelease() error {
	gray, err := transition.ParseGray(grayRules)
	if err != nil {
		return err
	}
	for _, step := range []func() error{
		func() error { return d.store.SetJitter(d.ctx, 0) },
		func() error { _, err := d.store.Create(d.ctx, channel, []string{"order"}); return err },
		func() error {
			_, err := d.store.Activate(d.ctx, channel, sdk.Release{ID: "2026-11-21-a", Stable: sdk.Green})
			return err
		},
		func() error { _, err := d.store.SetGray(d.ctx, channel, gray); return err },
		func() error { _, err := d.store.Close(d.ctx, channel, sdk.Blue); return err },
		func() error { _, err := d.store.Open(d.ctx, channel, sdk.Blue); return err },
	} {
		if err := step(); err != nil {
			return err
		}
	}
	return d.expectColors("blue runs the new code, but gets no traffic yet", map[string]sdk.Color{"own": sdk.Green, "friend": sdk.Green, "4711": sdk.Green})
}

// admitTester lets ann use the new code before all other users.
func (d *demo) admitTester() error {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return err
	}
	ann := sdk.Guest{Name: "ann", Color: sdk.Blue, Until: time.Now().Add(time.Hour)}
	if _, err := d.store.Admit(d.ctx, channel, ann, base64.StdEncoding.EncodeToString(public), false); err != nil {
		return err
	}
	pass := sdk.SignPass(private, channel, ann)
	return errors.Join(
		d.expectColors("the tester ann sends a valid pass", map[string]sdk.Color{"4711": sdk.Blue}, sdk.PassAttribute, pass),
		d.expectColors("another user sends a forged pass", map[string]sdk.Color{"4711": sdk.Green}, sdk.PassAttribute, strings.Replace(pass, "ann", "bob", 1)),
	)
}

// openRings opens the rings of tenants one after the other.
func (d *demo) openRings() error {
	for _, step := range []struct {
		share int
		want  map[string]sdk.Color
	}{
		{20, map[string]sdk.Color{"own": sdk.Blue, "demo": sdk.Blue, "friend": sdk.Green, "4711": sdk.Green}},
		{40, map[string]sdk.Color{"own": sdk.Blue, "demo": sdk.Blue, "friend": sdk.Blue, "4711": sdk.Green}},
		{100, map[string]sdk.Color{"own": sdk.Blue, "demo": sdk.Blue, "friend": sdk.Blue, "4711": sdk.Blue}},
	} {
		if _, err := d.store.Share(d.ctx, channel, sdk.PerColor[int]{Blue: step.share, Green: 100 - step.share}); err != nil {
			return err
		}
		if err := d.expectColors(fmt.Sprintf("blue has a share of %d %%", step.share), step.want); err != nil {
			return err
		}
	}
	_, err := d.store.Share(d.ctx, channel, sdk.PerColor[int]{Blue: 80, Green: 20})
	return errors.Join(err, d.expectColors("the tenant \"own\" uses an old app version", map[string]sdk.Color{"own": sdk.Green}, "X-App-Version", "2.2.9"))
}

// handleFault moves all users back with one publish. Blue gets no share until an operator allows it
// again.
func (d *demo) handleFault() error {
	if _, err := d.store.Zero(d.ctx, channel, sdk.Blue, "too many errors"); err != nil {
		return err
	}
	all := map[string]sdk.Color{"own": sdk.Green, "demo": sdk.Green, "friend": sdk.Green, "4711": sdk.Green}
	if err := d.expectColors("an alert has triggered the emergency stop of blue", all); err != nil {
		return err
	}
	_, err := d.store.Share(d.ctx, channel, sdk.PerColor[int]{Blue: 1, Green: 99})
	if err == nil {
		return errors.New("blue got a share although its emergency stop was not lifted")
	}
	_, _ = fmt.Fprintf(d.out, "\na new share for blue is refused: %v\n", err)
	return nil
}

// expectColors sends a request for each tenant and compares the colours that have answered.
func (d *demo) expectColors(when string, want map[string]sdk.Color, header ...string) error {
	_, _ = fmt.Fprintf(d.out, "\n%s\n", when)
	var errs []error
	for _, tenant := range []string{"own", "demo", "friend", "4711"} {
		color, ok := want[tenant]
		if !ok {
			continue
		}
		got, why, err := d.shop.sendRequest(d.ctx, tenant, header...)
		if err != nil {
			return err
		}
		_, _ = fmt.Fprintf(d.out, "  %-8s %-6s %s\n", tenant, got, why)
		if got != color.String() {
			errs = append(errs, fmt.Errorf("%s: tenant %s was served by %s, want %s", when, tenant, got, color))
		}
	}
	return errors.Join(errs...)
}
