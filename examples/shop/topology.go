package main

import (
	"github.com/bluegreen-go/bluegreen/examples/shop/internal/tally"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The channels. The release runs in shop. finance is a second channel with its own share during the
// whole run.
const (
	shopChannel    = "shop"
	financeChannel = "finance"
)

// The versions of the shop's services that the release deploys.
const (
	stableVersion = "1.0"
	faultyVersion = "2.0" // applies the discount twice: no request fails, but order logs an error
	hotfixVersion = "2.1"
)

// Prices of an order in cents.
const (
	listPrice    = 5000
	discount     = 800
	correctPrice = listPrice - discount
)

// processesPerColor is the number of processes for each colour of a service.
const processesPerColor = 2

// service is a service that receives calls.
type service struct {
	name    string
	channel string // "" if the service is in no channel and has no colours
}

// services lists all services, callees first.
var services = []service{
	{"ledger", financeChannel}, {"notification", shopChannel}, {"inventory", shopChannel}, {"pricing", ""}, {"payment", shopChannel}, {"order", shopChannel},
}

// call is a call to an operation of a service.
type call struct{ service, operation string }

// The operations of order that the gateway calls. A quote calls no other service; it measures the
// share at low cost. A purchase passes through the whole shop.
const (
	operationQuote    = "quote"
	operationPurchase = "purchase"
)

// callGraph lists the calls that each service makes for an operation. All calls of one operation run in
// parallel.
//
//	gateway ─ order ─┬─ payment ───┬─ ledger
//	                 │             └─ notification ─ ledger
//	                 ├─ inventory ─── notification ─ ledger
//	                 └─ pricing ───── inventory
//
// The settlement is a timed job of order: see settlement.go.
var callGraph = map[call][]call{
	{"order", operationPurchase}:     {{"payment", operationPurchase}, {"inventory", operationPurchase}, {"pricing", operationPurchase}},
	{"payment", operationPurchase}:   {{"ledger", "book"}, {"notification", "mail"}},
	{"inventory", operationPurchase}: {{"notification", "mail"}},
	{"pricing", operationPurchase}:   {{"inventory", "stock"}},
	{"notification", "mail"}:         {{"ledger", "book"}},
	{"order", settlementJob}:         {{"payment", settlementJob}},
	{"payment", settlementJob}:       {{"ledger", "book"}},
}

// callees returns the services that a service calls for any operation.
func callees(caller string) (names []string) {
	seen := map[string]bool{}
	for from, to := range callGraph {
		for _, c := range to {
			if from.service == caller && !seen[c.service] {
				seen[c.service] = true
				names = append(names, c.service)
			}
		}
	}
	return names
}

// servicesInChannel returns the services of a channel.
func servicesInChannel(channel string) (names []string) {
	for _, s := range services {
		if s.channel == channel {
			names = append(names, s.name)
		}
	}
	return names
}

// colors returns the colours of a service's processes.
func (s service) colors() []sdk.Color {
	if s.channel == "" {
		return []sdk.Color{sdk.Neutral}
	}
	return sdk.Colors[:]
}

// channelsByService returns the channels of the services for the checks.
func channelsByService() tally.Channels {
	c := tally.Channels{}
	for _, s := range services {
		if s.channel != "" {
			c[s.name] = s.channel
		}
	}
	return c
}

// orderTotal returns the total of an order in a version of the service order.
func orderTotal(version string) int {
	if version == faultyVersion {
		return listPrice - 2*discount
	}
	return correctPrice
}
