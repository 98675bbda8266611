// Package plan defines a release as a file. A plan names the channel, the colour that
// gets new code first, the steps, the gates and the deployment.
//
//	apiVersion: bluegreen/v1
//	channel: checkout
//	release: 2026-11-21-a
//	first: blue
//	drain:   {steps: [25], hold: 30s}
//	deploy:  {command: ./deploy.sh, versions: {order: 2.4.0, stock: 1.10}, timeout: 15m}
//	ramp:    {startRate: 1, steps: doubling, hold: auto}
//	verify:  {manual: true}
//	balance: {steps: [25], hold: 10s}
//
// A release that passes through several environments, one after the other, has [Stage]s.
//
// All fields except apiVersion, channel, release and deploy have defaults. [Parse] is
// strict: an unknown field is an error with its line and name. [Plan.Steps] returns the steps in
// the order in which a runner executes them. A plan cannot change the order of the phases:
//
//	draining    first loses its share step by step and is closed
//	deploying   first gets the new code, and is warmed up
//	ramping     first is opened and gets a share step by step
//	verifying   first gets everything and is accepted; second is closed
//	redeploying second gets the new code
//	balancing   second gets its share back; both full, 1:1, the release is over
//
// [Gate]s decide whether the release continues from one step to the next.
//
// Until redeploying begins, the release can be aborted. An abort sends all traffic to second, which
// still runs the old code.
package plan
