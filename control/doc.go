// Package control is for tools: its subpackages let a Go program drive releases, as the command bluegreen does.
//
// # Which packages to use
//
//   - [github.com/bluegreen-go/bluegreen/control/run] begins, executes, aborts and rolls back a release.
//   - [github.com/bluegreen-go/bluegreen/control/store] creates channels, and reads their state.
//   - [github.com/bluegreen-go/bluegreen/control/view] reads the progress of a release for a display.
//   - [github.com/bluegreen-go/bluegreen/control/timeline] has the types of that progress.
//   - [github.com/bluegreen-go/bluegreen/control/notify] reads the webhooks of a release, and
//     [github.com/bluegreen-go/bluegreen/control/plan] names their events.
//
// Their types are those of the engine that the command uses, so they have more fields and methods than the comments
// name. Only the named ones stay in later versions.
//
// Do not shift traffic with the methods of the store while a plan runs: they check no gates, and the present step of
// the plan fails.
//
// The code below comes from the examples of this package. This command runs them with simulated services:
//
//	go test -v -run Example github.com/bluegreen-go/bluegreen/control
//
// # Connect
//
// Nacos stores all state. Get cfg from [github.com/bluegreen-go/bluegreen/sdk/nacos.ConfigFromEnv]. With a
// [github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources.Registry], a drain also finds instances without the SDK.
//
//	backend, err := nacos.Open(cfg)
//	...
//	registry := &sources.Registry{Nacos: cfg, Reports: backend}
//	channels := store.New(backend, store.WithRegistry(registry.InstancesByService), store.WithDubboRules(registry.UseDubboRules))
//	_, err = channels.Create(ctx, "checkout", []string{"order", "stock"}) // once, before the first release
//
// # Deploy
//
// The runner drains a colour, and then calls your [github.com/bluegreen-go/bluegreen/control/run.Deployer].
// A rollback calls it with the old versions.
//
//	func (p *platform) Deploy(ctx context.Context, d run.Deployment) error {
//		for _, service := range d.Services {
//			...
//			if err := p.restart(ctx, service, d.Color, d.Versions[service]); err != nil {
//				return err
//			}
//		}
//		for _, service := range d.Remove {
//			if err := p.stop(ctx, service, d.Color); err != nil {
//				return err
//			}
//		}
//		return nil
//	}
//
// # Apply a plan
//
// A plan needs deploy.command or deploy.url even then. Your deployer replaces it, but other runners use it, such as
// the command bluegreen rollback. So let it deploy through your platform too.
//
//	const planText = `
//	apiVersion: bluegreen/v1
//	channel: checkout
//	release: r42
//	deploy:
//	  command: ./deploy.sh
//	  versions: {order: v2}
//	ramp: {steps: [50], hold: 5s} # in production: leave it out
//	`
//
// Begin stores the release, and Run executes it. After a restart of your program, call only Run. If the plan has
// gates or receivers with commands, URLs or variables, the new runner needs that plan in run.WithCommandsOf.
//
//	runner := run.NewRunner(channels, run.WithDeployer(shop), run.WithFailFast(true))
//	_, err := runner.Begin(ctx, planText)
//	...
//	rec, err := runner.Run(ctx, "checkout")
//
// A nil error does not mean success: compare rec.State.Status with run.Completed. If the release is aborted or has
// failed, rec.State.Why has the reason. Without WithFailFast, Run then waits for an operator.
//
// # Follow it
//
// The options run.WithObserver and run.WithEventObserver report each change to the program that runs the release.
// Any program can poll board.Timeline for the steps, the traffic and the verdict:
//
//	watcher := view.NewWatcher(channels, "checkout")
//	...
//	board, err := watcher.Look(ctx)
//
// In the status run.Waiting, a manual step or a gate needs a decision. Run blocks until an operator makes it:
//
//	_, err = runner.Submit(ctx, "checkout", run.Continue, "the testers accept it")
//
// # Roll it back
//
// A rollback works during a release, and after the last one has completed. Submit only stores the decision, and Run
// executes it. The final status is run.GivenUp.
//
//	_, err = runner.Submit(ctx, "checkout", run.Rollback, "wrong prices")
//	...
//	rec, err := runner.Run(ctx, "checkout")
package control
