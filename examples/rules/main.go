// Command rules follows the traffic rules: it works while its colour is at stage full, and pauses
// while the colour is drained.
//
//	go run ./examples/rules
//
// No server is needed, because the program publishes its own rules. A real program reads them from
// Nacos and needs neither WithIdentity nor WithSource.
package main

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() (err error) {
	channel := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 1, WhenEmpty: sdk.UseOther,
		Services: []string{"invoices", "order"}, State: sdk.Active, Share: sdk.Both(50), Stage: sdk.Both(sdk.Full),
	}
	source, err := sdk.NewMemorySource(channel)
	if err != nil {
		return err
	}
	id := sdk.Identity{Service: "invoices", Color: sdk.Blue}
	app, err := bluegreen.Start(id.Service, bluegreen.WithIdentity(id), bluegreen.WithSource(source))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, app.Stop()) }()
	client := app.Client()

	var paused atomic.Bool
	paused.Store(true) // do not work before the rules are known
	cancel := client.Subscribe(func(rules *sdk.Rules) {
		stage := rules.StageOf(id.Service, id.Color)
		paused.Store(rules.Origin() == sdk.NotLoaded || stage < sdk.Full)
		fmt.Printf("rules (origin %s): colour %s of service %s is at stage %s\n", rules.Origin(), id.Color, id.Service, stage)
	})
	defer cancel()

	for i := range 3 {
		workForOneSecond(client, &paused)
		next := channel.Clone()
		next.Revision = int64(i + 2)
		if i == 0 { // an operator drains blue and then returns it to service
			next.Share, next.Stage = sdk.PerColor[int]{Green: 100}, next.Stage.With(sdk.Blue, sdk.Out)
		}
		doc, err := next.Document()
		if err != nil {
			return err
		}
		source.Put(sdk.ChannelDataID(next.Name), doc)
	}
	return nil
}

// workForOneSecond works for a second and pauses when required.
func workForOneSecond(client *sdk.Client, paused *atomic.Bool) {
	for end := time.Now().Add(time.Second); time.Now().Before(end); time.Sleep(250 * time.Millisecond) {
		if paused.Load() {
			fmt.Println("  paused")
			continue
		}
		// The rules can also decide the colour for other work. This takes no lock and allocates
		// nothing.
		id := client.Identity()
		d := client.Rules().Decide(id.Caller(), "order", sdk.Request{}, sdk.LiveOf(sdk.Blue, sdk.Green))
		fmt.Printf("  working; calls to order go to %s (%s)\n", d.Color, d.Reason)
	}
}
