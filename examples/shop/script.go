package main

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// action is the action of the operator in a step.
type action string

// The actions.
const (
	actionActivate  action = "activate" // start the release with a share of 1:1
	actionShare     action = "share"    // set the split of new requests
	actionClose     action = "close"    // drain a colour; ends with its certificate
	actionDeploy    action = "deploy"   // replace the processes of a drained colour
	actionOpen      action = "open"     // return a colour to service, without a share
	actionAwaitGate action = "watch"    // wait until the health gate has noticed the fault of the new version
	actionAbort     action = "abort"    // drain a colour immediately; ends with its certificate
	actionPromote   action = "promote"  // set a colour to stage full
	actionFinish    action = "finish"   // end the release
)

// step is one step of the release.
type step struct {
	title         string
	action        action
	color         sdk.Color         // for close, deploy, open, abort and promote
	version       string            // for deploy
	share         sdk.PerColor[int] // after the step, if it changes
	measuresShare bool              // measure the share at the end of the step
	needsOperator bool              // an operator must start the next step
}

func newShare(blue, green int) sdk.PerColor[int] { return sdk.PerColor[int]{Blue: blue, Green: green} }

// faultyPlan returns the plan of the first release, which runs without an operator. Its holds are too short for a load test
// or a trial, and its ramp is long enough for the health gate on a slow computer.
func faultyPlan() string {
	var versions []string
	for _, service := range servicesInChannel(shopChannel) {
		versions = append(versions, fmt.Sprintf("%s: %q", service, faultyVersion))
	}
	return `apiVersion: bluegreen/v1
channel: shop
release: demo-bug
first: blue
deploy: {command: the demo replaces the processes itself, timeout: 3m, versions: {` + strings.Join(versions, ", ") + `}}
ramp:   {steps: [5, 6, 7, 8, 10, 12, 15, 20, 25, 30, 40, 50], hold: 14s}
`
}

// fixPlan is the plan of the second release: drain blue, deploy new code there, test it with a small
// share, shift traffic to blue, deploy on green, and share the traffic again. An operator ends each
// step of the share.
const fixPlan = `apiVersion: bluegreen/v1
channel: shop
release: demo-fix
first: blue
drain:  {steps: [20], manual: true}
deploy: {command: the demo replaces the processes itself, timeout: 3m}
ramp:   {steps: [5, 20, 50], manual: true}
`

// releaseSteps returns the steps of both releases. The fault of the first one appears while the new code has a small
// share. The health gate aborts that release, and the runner rolls it back. The second release has the hotfix.
func releaseSteps() ([]step, error) {
	faulty, err := plan.Parse(faultyPlan())
	if err != nil {
		return nil, err
	}
	fix, err := plan.Parse(fixPlan)
	if err != nil {
		return nil, err
	}
	steps := faulty.Steps()
	gray := slices.IndexFunc(steps, func(s plan.Step) bool { return s.Phase == plan.Ramping && s.Kind == plan.Share })
	first := slices.Concat(toDemoSteps(steps[:gray+1], faultyVersion), []step{
		{title: "the health gate compares the versions", action: actionAwaitGate, version: faultyVersion},
		{title: "abort " + faulty.First.String(), action: actionAbort, color: faulty.First, share: shareWithoutColor(faulty.First)},
	}, toDemoSteps(faulty.Return(true), stableVersion))
	for i := range first { // the second release measures the other shares
		first[i].measuresShare = first[i].action == actionAbort
	}
	return append(first, toDemoSteps(fix.Steps(), hotfixVersion)...), nil
}

// toDemoSteps returns the actions of the demo for the steps of a plan.
func toDemoSteps(steps []plan.Step, version string) (all []step) {
	for _, s := range steps {
		next := step{title: fmt.Sprintf("%s: %s", s.Phase, s), color: s.Color, version: version}
		switch s.Kind {
		case plan.Activate:
			next.action, next.share, next.measuresShare = actionActivate, newShare(1, 1), true
		case plan.Share:
			next.title, next.action, next.share, next.measuresShare, next.needsOperator = string(s.Phase), actionShare, s.Share, true, s.Manual
		case plan.Close:
			next.action = actionClose
			if s.Phase == plan.Draining { // it also removes the rest of the share
				next.share, next.measuresShare = shareWithoutColor(s.Color), true
			}
		case plan.DeployTo:
			next.action, next.title = actionDeploy, fmt.Sprintf("%s: %s on %s", s.Phase, version, s.Color)
			if s.Phase == plan.Restoring {
				next.title = fmt.Sprintf("the runner rolls back: %s on %s", version, s.Color)
			}
		case plan.Open:
			next.action = actionOpen
		case plan.Promote:
			next.action = actionPromote
		case plan.Finish:
			next.action = actionFinish
		case plan.Person: // the demo has already checked the orders
			continue
		}
		all = append(all, next)
	}
	return all
}

// shareWithoutColor returns a share in which a colour gets no requests.
func shareWithoutColor(c sdk.Color) sdk.PerColor[int] { return sdk.Both(1).With(c, 0) }

// expectedResults returns the expected results of a complete run.
func expectedResults(steps []step, p loadProfile) tally.Expectation {
	e := tally.Expectation{FaultyVersion: faultyVersion, Samples: 1, MinSampleSize: p.minSampleSize, NeedsMessages: true, NeedsJobRuns: true} // the second channel has one sample
	for _, s := range steps {
		if s.measuresShare {
			e.Samples++
		}
		switch s.action {
		case actionClose:
			e.Certificates++
		case actionAbort:
			e.Certificates++
			e.Aborts++
		}
	}
	return e
}

// loadProfile contains the request rates and the timing of the release.
type loadProfile struct {
	fullRate            int           // requests per second while they are measured
	idleRate            int           // requests per second at other times
	requestsPerPurchase int           // one of this many requests is a purchase
	minSampleSize       int           // minimum number of requests to measure a share
	hold                time.Duration // minimum duration of a step whose share is measured
	settlementInterval  time.Duration // time between two settlements; whole seconds that divide a minute
}

var (
	normalProfile = loadProfile{fullRate: 450, idleRate: 450, requestsPerPurchase: 12, minSampleSize: 2100, hold: 4 * time.Second, settlementInterval: 5 * time.Second}
	fastProfile   = loadProfile{fullRate: 600, idleRate: 200, requestsPerPurchase: 14, minSampleSize: 2000, hold: 0, settlementInterval: 5 * time.Second}
)

// forRealServers returns a slower profile for runs with real servers. They probably run on the same
// machine and need much more CPU time than those in the process. Its samples are smaller: callers
// compute the split, so it does not depend on the servers.
func (p loadProfile) forRealServers() loadProfile {
	p.fullRate, p.idleRate, p.minSampleSize = 100, 20, 300
	p.settlementInterval = 15 * time.Second
	return p
}
