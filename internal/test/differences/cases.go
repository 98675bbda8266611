package differences

import "time"

// The versions of the old and the new code.
const (
	oldVersion = "v1"
	newVersion = "v2"
)

// Case is one way in which the new code differs.
type Case struct {
	Name     string
	Old, New Code
	// Plan has additional lines of the plan.
	Plan string
	// Differences are the lines that an operator must see, with TOPIC and GROUP for the prefixes of names.
	Differences []string
	// IsMigrated means that the subscriptions of the old code have coloured groups.
	IsMigrated bool
	// NeedsMigration means that the new code must be refused until its subscriptions are migrated.
	NeedsMigration bool
}

// Code describes a version. Code with Services runs as dubbo-go processes. Other code is the service
// order, which is simulated in the test's process with real consumers and jobs.
type Code struct {
	Services []Service // callees first; the gateway calls the last one

	Groups map[string]map[string]string // group → topic → tags or SQL selector
	Sends  []string                     // topic/tag of the messages of each request
	Jobs   map[string]time.Duration
}

// Service is a dubbo-go service.
type Service struct{ Name, Provides, Calls string }

func newSubscriberCode(selector string, sends ...string) Code {
	return Code{Groups: map[string]map[string]string{"books": {"orders": selector}}, Sends: sends}
}

var (
	paidTagCode     = newSubscriberCode("paid", "orders/paid")
	refundTagCode   = newSubscriberCode("paid || refunded", "orders/paid", "orders/refunded")
	pointsGroupCode = Code{Groups: map[string]map[string]string{"books": {"orders": "paid"}, "points": {"orders": "*"}}, Sends: paidTagCode.Sends}
	twoTopicsCode   = Code{Groups: map[string]map[string]string{"books": {"orders": "paid", "bills": "*"}}, Sends: []string{"orders/paid", "bills/due"}}
)

// NewTag and NewGroup are the cases that also run on a real broker.
var (
	NewTag = Case{
		Name: "new-tag", Old: paidTagCode, New: refundTagCode, NeedsMigration: true,
		Differences: []string{"order: changed subscription TOPICorders in group GROUPbooks from (tags paid) to (tags paid || refunded)"},
	}
	NewGroup = Case{Name: "new-group", Old: paidTagCode, New: pointsGroupCode, IsMigrated: true, Differences: []string{"order: added group GROUPpoints"}}
)

// Cases lists all cases.
var Cases = []Case{
	NewTag, NewGroup,
	{
		Name: "dropped-tag", Old: refundTagCode, New: paidTagCode, IsMigrated: true,
		Differences: []string{"order: changed subscription TOPICorders in group GROUPbooks from (tags paid || refunded) to (tags paid)"},
	},
	{
		Name: "sql-selector", Old: paidTagCode, New: newSubscriberCode("SQL TAGS IN ('paid', 'refunded')", refundTagCode.Sends...), NeedsMigration: true,
		Differences: []string{"order: changed subscription TOPICorders in group GROUPbooks from (tags paid) to (SQL TAGS IN ('paid', 'refunded'))"},
	},
	{Name: "dropped-group", Old: pointsGroupCode, New: paidTagCode, IsMigrated: true, Differences: []string{"order: removed group GROUPpoints"}},
	{Name: "dropped-base-group", Old: pointsGroupCode, New: paidTagCode, Differences: []string{"order: removed group GROUPpoints"}},
	{
		Name: "new-topic", Old: paidTagCode, New: twoTopicsCode, IsMigrated: true, NeedsMigration: true,
		Differences: []string{"order: added subscription TOPICbills in group GROUPbooks (all messages)"},
	},
	{
		Name: "dropped-topic", Old: twoTopicsCode, New: paidTagCode, IsMigrated: true,
		Differences: []string{"order: removed subscription TOPICbills in group GROUPbooks (all messages)"},
	},
	{
		Name: "jobs",
		Old:  Code{Jobs: map[string]time.Duration{"expire": time.Second, "settle": time.Second}},
		New:  Code{Jobs: map[string]time.Duration{"remind": time.Second, "settle": 2 * time.Second}},
		Differences: []string{
			"order: removed job expire (1 items, every 1s)", "order: added job remind (1 items, every 1s)",
			"order: changed job settle from (1 items, every 1s) to (1 items, every 2s)",
		},
	},
	{
		Name: "services", Plan: "add: [points]\nremove: [coupons]",
		Old: Code{Services: []Service{{"coupons", "x.coupons", ""}, {"order", "x.order", "x.coupons"}}},
		New: Code{Services: []Service{{"points", "x.points", ""}, {"order", "x.order", "x.points"}}},
		Differences: []string{
			"coupons: removed service coupons", "coupons: removed interface x.coupons", "points: added service points", "points: added interface x.points",
		},
	},
	{
		Name:        "interfaces",
		Old:         Code{Services: []Service{{"stock", "x.stock", ""}, {"order", "x.order", "x.stock"}}},
		New:         Code{Services: []Service{{"stock", "x.stock2", ""}, {"order", "x.order", "x.stock2"}}},
		Differences: []string{"stock: added interface x.stock2", "stock: removed interface x.stock"},
	},
}

// code returns the code of a version.
func (c *Case) code(version string) Code {
	if version == newVersion {
		return c.New
	}
	return c.Old
}

// services returns the names of the services of the code.
func (c Code) services() (names []string) {
	for _, s := range c.Services {
		names = append(names, s.Name)
	}
	if names == nil {
		return []string{"order"}
	}
	return names
}
