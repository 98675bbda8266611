package world

import (
	"fmt"
	"slices"
	"time"
)

// Shop gives a train the skewed traffic of a web shop, for measurements of its time. See [Story.WithShop].
type Shop struct {
	// Preview, if it is above 0, is a time of traffic before the release. The operator types plan before and after it.
	Preview   time.Duration
	IsRolling bool          // a rolling release replaces the plan
	Watch     time.Duration // of each layer in a rolling release, while half of it has the new code

	names   []string // callers first
	members map[string]shopService
}

// callRates has the calls a second from each caller.
type callRates map[string]float64

// shopService is a service of a shop.
type shopService struct {
	name      string
	isChanged bool
	callers   callRates
}

// shopRate is the number of requests a second at the gateway of a shop.
const shopRate = 40

var shopMembers = []shopService{
	{"catalog", true, callRates{gateway: 19}},
	{"search", false, callRates{gateway: 10}},
	{"cart", true, callRates{gateway: 5}},
	{"account", false, callRates{gateway: 2.5}},
	{"order", true, callRates{gateway: 2.5}},
	{"price", true, callRates{"catalog": 10, "cart": 3}},
	{"stock", true, callRates{"catalog": 3, "cart": 1, "order": 2.5}},
	{"wallet", true, callRates{"account": 0.1}},
	{"reviews", false, callRates{gateway: 0.8}},
	{"support", false, callRates{gateway: 0.2}},
	{"rank", false, callRates{"search": 4}},
	{"recommend", false, callRates{"catalog": 1.5}},
	{"media", false, callRates{"catalog": 1}},
	{"suggest", false, callRates{"search": 1}},
	{"voucher", true, callRates{"cart": 0.7}},
	{"auth", false, callRates{"account": 1.5}},
	{"profile", false, callRates{"account": 0.5}},
	{"payment", true, callRates{"order": 1.2}},
	{"risk", false, callRates{"order": 0.6}},
	{"books", false, callRates{"payment": 1}},
	{"address", false, callRates{"order": 0.4}},
	{"shipping", false, callRates{"order": 0.3}},
	{"invoice", true, callRates{"order": 0.1}},
	{"giftcard", false, callRates{"cart": 0.05}},
	{"tax", false, callRates{"invoice": 0.03}},
	{"refund", true, callRates{"support": 1.0 / 60}},
	{"kyc", true, callRates{"account": 1.0 / 300}},
	{"archive", true, callRates{"support": 0}},
	{"mail", true, callRates{"order": 2.5}},
	{"points", false, callRates{"order": 2.5}},
	{"settle", true, nil},
	{"cleanup", false, nil},
}

// WithShop returns the story as a train of a shop. Of its first 32 services, 14 change, and each gets from 19 calls a
// second to none. After them, service n gets 25/n calls a second, and three of ten change.
func (s Story) WithShop(services int) Story {
	all := slices.Clone(shopMembers)
	for n := len(all) + 1; n <= services; n++ {
		isChanged := slices.Contains([]int{3, 6, 9}, n%10)
		all = append(all, shopService{fmt.Sprintf("tail%03d", n), isChanged, callRates{all[n%3].name: 25 / float64(n)}})
	}
	s.Train, s.Processes, s.Rate, s.Shop = services, 1, shopRate, &Shop{members: map[string]shopService{}}
	for _, m := range all[:services] {
		s.Shop.names, s.Shop.members[m.name] = append(s.Shop.names, m.name), m
	}
	return s
}

func (s *Shop) calleesOf(service string) []string {
	return slices.DeleteFunc(slices.Clone(s.names), func(name string) bool {
		_, isCalled := s.members[name].callers[service]
		return !isCalled
	})
}

// percentOfCalls returns the percentage of a caller's requests that call a service.
func (s *Shop) percentOfCalls(caller, service string) float64 {
	total := 0.0
	if caller == gateway {
		total = shopRate
	}
	for _, rate := range s.members[caller].callers {
		total += rate
	}
	return 100 * s.members[service].callers[caller] / total
}

// startTime returns the time that a deployed process of a service needs in addition. It depends on the name.
func (*Shop) startTime(service string) time.Duration {
	seconds, sum := []time.Duration{1, 2, 3, 5, 8, 20, 40}, 0
	for _, letter := range service {
		sum += int(letter)
	}
	return seconds[sum%len(seconds)] * time.Second
}

// previewTime returns how long the traffic runs before the operator's last plan, in addition to the lead time.
func (s *Story) previewTime() time.Duration {
	switch {
	case s.FollowsAdvice:
		return measuringTime
	case s.Shop == nil:
		return 0
	}
	return s.Shop.Preview
}

// preview types plan before the processes have measured their traffic, and again just before the release.
func (w *world) preview() {
	w.command("plan", w.writePlan(newVersion))
	time.Sleep(time.Until(w.appliedAt))
	w.command("plan", w.writePlan(newVersion))
}
