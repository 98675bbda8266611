package manual

import (
	"maps"
	"reflect"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/internal/control/plan/batch"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/control/store/transition"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
)

// fieldDoc describes the properties of a field that do not follow from its type.
type fieldDoc struct {
	text          string
	defaultValue  any // the default; required, or nil for none
	example       string
	allowedValues []string
}

// required marks a field without which the file is refused.
const required = "required"

// requiredPerStage marks a required field of a plan that can be set in each of its stages instead.
const requiredPerStage = "required, or in each stage"

// section is a table of the page. It describes a Go type and its fields.
type section struct {
	title  string // heading on the page; its anchor is derived from it
	intro  string
	goType reflect.Type
	fields map[string]fieldDoc
}

func phases() []string {
	return []string{string(plan.Draining), string(plan.Ramping), string(plan.Verifying), string(plan.Balancing), string(plan.Returning)}
}

func toStrings[T ~string](all []T) (names []string) {
	for _, name := range all {
		names = append(names, string(name))
	}
	return names
}

var colors = []string{sdk.Blue.String(), sdk.Green.String()}

var verdicts = []string{plan.Fail, plan.Pass}

// rampFields describes the fields of a [plan.Ramp].
var rampFields = map[string]fieldDoc{
	"steps":     {"shares in percent; `doubling` is 1, 2, 4 … 64, `fifths` is 20, 40, 60, 80; `[]` is one step", "in `ramp`: `doubling`, up to `caps.share`; otherwise one step", "[5, 25, 50]", nil},
	"startRate": {"in `ramp`: [requests a second](releases.md#a-ramp-that-begins-with-a-few-requests) that the new code gets first; its share then grows fourfold up to the first step; `doubling` skips the steps with fewer", "1 with the default steps, otherwise none", "1", nil},
	"hold":      {"how long each step is kept; in `ramp`, `auto` is 30s with a `maxHold` of 5m", "in `ramp`: `auto`, unless the steps are manual or the gate `health` is off; otherwise 0s", "2m", nil},
	"maxHold":   {"in `ramp`: a step is kept for up to this long, until [enough requests](health.md#steps-as-long-as-the-evidence-needs) have passed", "none", "10m", nil},
	"manual":    {"a person ends each step", false, "true", nil},
}

// sections lists the tables of the page, in their order.
var sections = []section{
	{"Plan", "The file of `bluegreen apply`: [releases](releases.md).", reflect.TypeFor[plan.Plan](), map[string]fieldDoc{
		"apiVersion": {"version of the format", required, sdk.APIVersion, []string{sdk.APIVersion}},
		"channel":    {"the channel to release", requiredPerStage, "checkout", nil},
		"release":    {"name of the release; `--release` and `--set` replace it. A plan without `deploy.versions` needs a new one each time", "follows from `deploy.versions`", "2026-11-21-a", nil},
		"note":       {"text for the history", nil, "ticket-7", nil},
		"first":      {"the colour that gets the new code first", "blue", "green", colors},
		"add":        {"services that only the new code has", nil, "[points]", nil},
		"remove":     {"services that only the old code has", nil, "[coupons]", nil},

		"optionalReferences": {"interfaces and services to which the new code may [refer without a provider](production.md#references-without-a-provider)", nil, "[shop.Coupons]", nil},

		"replicas":    {"least number of processes for each colour, by service or service/colour", "1; after a deployment as many as were drained", "{order: 4, payment/blue: 2}", nil},
		"config":      {"configuration documents that get new content", nil, "[{dataId: order.yaml, file: order.yaml}]", nil},
		"drain":       {"shares of the first colour while it is drained, falling", nil, "{steps: [25]}", nil},
		"deploy":      {"how new code is deployed; optional with `config`", requiredPerStage, "{command: ./deploy.sh, versions: {order: 2.4.0}}", nil},
		"ramp":        {"shares of the first colour with the new code, rising; 100 follows", "`doubling` from one request a second, with automatic holds", "{steps: [5, 50], hold: 2m}", nil},
		"messages":    {"how the consumers of the new code get work", nil, "{migrate: false}", nil},
		"jobs":        {"how the jobs of the new code get work", nil, "{except: [order settle]}", nil},
		"idle":        {"the environment [may have no requests](health.md#code-that-gets-no-requests), so the release waits for none", false, "true", nil},
		"keepAborted": {"after an abort by a gate, keep the processes with the new code, and wait for an operator instead of [rolling back](releases.md#after-an-abort-by-a-gate)", false, "true", nil},
		"verify":      {"acceptance with everything on the new code", nil, "{manual: true}", nil},
		"balance":     {"shares of the second colour when it returns, rising below 50; 50 follows", nil, "{steps: [25], hold: 10s}", nil},
		"gates":       {"what must be true to continue", "health, headroom and split", "[{name: smoke, url: \"http://smoke.internal/checkout\"}]", nil},
		"jitter":      {"random delay of registry writes during the release", "by the number of processes", "10s", nil},
		"waits":       {"limits of the waits", nil, "{timeout: 5m}", nil},
		"caps":        {"limits of the release", nil, "{share: 70}", nil},
		"traceURL":    {"address of a trace in your viewer, for the [links after an abort](health.md#links-to-traces)", nil, `"https://jaeger.example/trace/{traceId}"`, nil},
		"notify":      {"receivers of events", nil, "[{url: \"https://chat.example/hooks/42\"}]", nil},
		"stages":      {"environments, one after the other", nil, "[{name: pre, channel: checkout-pre}, {name: production}]", nil},
	}},
	{"Steps", "The fields of `drain`, `ramp` and `balance`.", reflect.TypeFor[plan.Ramp](), rampFields},
	{"Deploy", "Exactly one of `command`, `url`, `manual` and `controller`.", reflect.TypeFor[plan.Deploy](), map[string]fieldDoc{
		"command":    {"shell command that deploys", nil, "./deploy.sh", nil},
		"url":        {"gets the same values by POST; `$(NAME)` reads a variable", nil, "https://ci.example/deploy", nil},
		"manual":     {"a person deploys, then runs `promote`", false, "true", nil},
		"controller": {"written by the Kubernetes controller, which alone runs such a plan", nil, "{name: shop/checkout, from: {order: v1}, to: {order: v2}}", nil},
		"services":   {"services that get new code", "all of the channel", "[order, payment]", nil},
		"batches":    {"restart a few processes at a time", "all at once", "{alive: 25%}", nil},
		"timeout":    {"limit until all processes are back and warm", plan.DefaultDeployTimeout, "15m", nil},
		"versions":   {"wanted version of each service, as text; the others keep theirs. `--set` adds entries. Use it in place of `services` and `version`", "the script selects the versions", "{order: 2.4.0, stock: 1.10}", nil},
		"version":    {"`BLUE_GREEN_VERSION` that the new processes must report", "any, one for each service", "2.3.1", nil},
		"warm":       {"how long each new process must be up", "0s", "30s", nil},
	}},
	{"Config", "One document: [configuration releases](differences.md#release-configuration).", reflect.TypeFor[plan.Config](), map[string]fieldDoc{
		"dataId":    {"data ID in Nacos", required, "order.yaml", nil},
		"group":     {"its group", "DEFAULT_GROUP", "SHOP", nil},
		"namespace": {"its namespace ID", "the registry's", "production", nil},
		"file":      {"the new content, relative to the plan", required, "config/order.yaml", nil},
		"type":      {"format of the content", "the extension of `dataId` or `file`", "yaml", []string{"yaml", "json", "properties", "toml", "xml", "html", "text"}},
	}},
	{"Controller", "", reflect.TypeFor[plan.Controller](), map[string]fieldDoc{
		"name": {"namespace and name of the object", required, "shop/checkout", nil},
		"from": {"version of each service in the old code", required, "{order: v1}", nil},
		"to":   {"version of each service in the new code", required, "{order: v2}", nil},
	}},
	{"Batches", "", reflect.TypeFor[batch.Rule](), map[string]fieldDoc{
		"sizes": {"processes of each service in each batch, as numbers or percentages; the last one repeats", "doubling", "[1, 5, 25%]", nil},
		"alive": {"processes of each service that stay up; percentages are rounded down", 0, "25%", nil},
	}},
	{"Verify", "", reflect.TypeFor[plan.Verify](), map[string]fieldDoc{
		"manual":    {"a person accepts the new code", false, "true", nil},
		"hold":      {"how long the new code has everything at least; `auto` as in `ramp`", "0s", "10m", nil},
		"maxHold":   {"as in `ramp`", "none", "30m", nil},
		"finalHold": {"lengthens [the last watch](response.md#the-steps-around-the-ramp), in which both colours have the new code", "none", "10m", nil},
		"witness":   {"lasting harm after the second deployment brings the old code back as [a witness](response.md#the-witness)", false, "true", nil},
	}},
	{"Messages", "", reflect.TypeFor[plan.Messages](), map[string]fieldDoc{
		"ramp":    {"[queues follow the share](messages.md#ramp-by-queues)", true, "false", nil},
		"only":    {"limits `ramp` to these services or groups", "all", "[order]", nil},
		"except":  {"services or groups without `ramp`", nil, "[order stock]", nil},
		"migrate": {"the first step [migrates the subscriptions](messages.md#migrate-a-subscription); `true` means all of them", "those of changed services, where that is safe", "false", nil},
	}},
	{"Jobs", "", reflect.TypeFor[plan.Jobs](), map[string]fieldDoc{
		"ramp":   {"[shards follow the share](jobs.md#during-a-release)", true, "false", nil},
		"only":   {"limits `ramp` to these services or jobs", "all", "[order]", nil},
		"except": {"services or jobs without `ramp`", nil, "[order settle]", nil},
	}},
	{"Waits", "", reflect.TypeFor[plan.Waits](), map[string]fieldDoc{
		"timeout":       {"limit of each wait for processes", store.DefaultTimeout, "5m", nil},
		"clientTimeout": {"longest time that a caller waits for an answer; if unset, longer timeouts that callers report count too, up to 20s", store.DefaultClientTimeout, "3s", nil},
		"quiet":         {"how long nothing may start before a colour is certified", "10s if callers may not report", "10s", nil},
		"linger":        {"how long a colour without a share keeps consuming messages", "0s", "5s", nil},
		"answer":        {"how long a question of the health gate waits for an operator before the step fails, and the old code gets all traffic; manual steps always wait", "no limit", "15m", nil},
		"abortLimit":    {"how long aborted code may finish its work", store.DefaultAbortLimit, "30s", nil},
	}},
	{"Caps", "", reflect.TypeFor[plan.Caps](), map[string]fieldDoc{
		"share":    {"largest share of the first colour before verifying, in percent", "none", "70", nil},
		"services": {"largest number of services in the channel", "none", "60", nil},
		"windows":  {"times at which a step may begin; an abort is always possible", "always", "[{days: [mon, tue], from: \"09:00\", to: \"17:00\"}]", nil},
	}},
	{"Window", "", reflect.TypeFor[condition.Window](), map[string]fieldDoc{
		"days": {"days of the week", "every day", "[mon, tue]", condition.Days},
		"from": {"begin, as HH:MM", required, "\"09:00\"", nil},
		"to":   {"end; before `from`, it is on the next day", required, "\"17:00\"", nil},
		"zone": {"time zone", "UTC", "Asia/Shanghai", nil},
	}},
	{"Gate", "Exactly one of the first nine after `name`: [gates](gates.md).", reflect.TypeFor[plan.Gate](), map[string]fieldDoc{
		"name":           {"name of the gate", required, "errors", nil},
		"command":        {"shell command; passes with exit code 0", nil, "./compare-orders.sh", nil},
		"url":            {"passes if GET returns 2xx; `$(NAME)` reads a variable", nil, "http://health.internal/checkout", nil},
		"prometheus":     {"query of Prometheus", nil, "{address: \"http://prometheus:9090\", query: up, min: 1}", nil},
		"errorLogs":      {"errors that services log", nil, "{max: 10}", nil},
		"headroom":       {"load of the side that takes over", "2 times the load seen", "{limit: 1.5}", nil},
		"split":          {"measured share against the published one", "10 points", "{tolerance: 5}", nil},
		"health":         {"the new code against the old", "on", "{tolerance: {latencyRatio: 2}}", nil},
		"warmUp":         {"before a colour with new code is opened", nil, "{uptime: 1m}", nil},
		"score":          {"several checks together", nil, "{floor: 0.8, of: [{name: smoke, url: \"http://smoke.internal/\"}]}", nil},
		"headersFromEnv": {"headers of the gate's requests, each with the variable that has its value", nil, "{Authorization: PROMETHEUS_AUTH}", nil},
		"in":             {"phases; by default headroom has draining and verifying, split all, warm-up those that open a colour. One or more of", "ramping, verifying", "[ramping]", phases()},
		"before":         {"also before the first step of these phases", false, "true", nil},
		"every":          {"time between two evaluations; 3s for health", plan.DefaultGateEvery, "15s", nil},
		"timeout":        {"limit of one evaluation", plan.DefaultGateTimeout, "20s", nil},
		"bear":           {"failures in a row that do no harm; counted again by another runner", 0, "2", nil},
		"patience":       {"how long data or an answer may be missing; of a warm-up, how long it may take; `health` has [its own meaning and default](health.md#how-long-the-gate-waits)", plan.DefaultGatePatience, "5m", nil},
		"noData":         {"verdict after that without data", plan.Fail, "pass", verdicts},
		"noAnswer":       {"verdict after that without an answer", plan.Fail, "pass", verdicts},
	}},
	{"Prometheus", "", reflect.TypeFor[plan.Query](), map[string]fieldDoc{
		"address":    {"the server", required, "http://prometheus:9090", nil},
		"query":      {"expression with one or more numbers", required, "up", nil},
		"min":        {"smallest value that passes", nil, "0.99", nil},
		"max":        {"largest value that passes", nil, "0.01", nil},
		"worst":      {"in a score: the value that scores 0", "min or max", "0.05", nil},
		"compare":    {"compares both colours", nil, "{ratio: 1.5}", nil},
		"samples":    {"query for the number of observations", nil, "sum(increase(bluegreen_requests_started_total[5m]))", nil},
		"minSamples": {"fewer observations are no data", nil, "200", nil},
	}},
	{"Compare", "With both fields, a gate fails only above both.", reflect.TypeFor[plan.Comparison](), map[string]fieldDoc{
		"ratio":      {"largest quotient of new by old", nil, "1.5", nil},
		"difference": {"largest difference of new and old", nil, "0.002", nil},
	}},
	{"Error logs", "", reflect.TypeFor[plan.ErrorLogs](), map[string]fieldDoc{
		"max":        {"errors a minute, of all processes", nil, "10", nil},
		"perRequest": {"errors for each request of the colour", nil, "0.001", nil},
		"warnings":   {"count warnings too", false, "true", nil},
	}},
	{"Headroom", "", reflect.TypeFor[plan.Headroom](), map[string]fieldDoc{
		"off":      {"remove the gate", false, "true", nil},
		"limit":    {"times the load that a process has shown in 5 s", plan.DefaultHeadroom, "1.5", nil},
		"capacity": {"requests a second for one process, by service or service/colour; replaces `limit`", nil, "{order: 400}", nil},
		"inFlight": {"the same for requests in flight", nil, "{order: 60}", nil},
		"p99":      {"slowest accepted 99th percentile of a process, from 100 requests", "`limit` times the service's median", "{order: 300ms}", nil},
	}},
	{"Split", "", reflect.TypeFor[plan.Split](), map[string]fieldDoc{
		"off":        {"remove the gate", false, "true", nil},
		"tolerance":  {"largest difference in percentage points, in addition to chance", plan.Percent(plan.DefaultTolerance), "5", nil},
		"minSamples": {"fewer requests in 5 s are no data", plan.DefaultSplitSamples, "500", nil},
		"arrivals":   {"count all that arrives, also from callers without the SDK", false, "true", nil},
	}},
	{"Health", "See [health](health.md).", reflect.TypeFor[plan.Health](), map[string]fieldDoc{
		"off":         {"remove the gate", false, "true", nil},
		"falseAborts": {"the aim for the chance that code within the tolerance is aborted, in percent; up to 20", plan.DefaultFalseAborts, "0.1", nil},
		"expect":      {"intended differences, by the names that the gate gives them", nil, "[order calls payment, order 404]", nil},
		"require":     {"operations, groups and jobs that the new code must have done before the old code is drained", nil, "[order settle]", nil},
		"tolerance":   {"for all services", nil, "{failureRatio: 2}", nil},
		"services":    {"replaces single fields of `tolerance`, by service", nil, "{search: {latencyRatio: 3}}", nil},
	}},
	{"Tolerance", "", reflect.TypeFor[plan.Tolerance](), map[string]fieldDoc{
		"failureRatio":  {"the new code may fail or log errors so many times as often; 1 to 1000", plan.DefaultFailureRatio, "2", nil},
		"failureMargin": {"and in so many percent of its requests more", plan.DefaultFailureMargin, "0.5", nil},
		"latencyRatio":  {"the new code may take so many times as long; 1 to 1000", plan.DefaultLatencyRatio, "3", nil},
		"latencyMargin": {"or so much longer, if that is more", plan.DefaultLatencyMargin, "50ms", nil},
		"crashes":       {"crashes of a service's new code, in addition to twice those of its old code", plan.DefaultCrashes, "0", nil},
	}},
	{"Warm-up", "All that is set must be true.", reflect.TypeFor[plan.WarmUp](), map[string]fieldDoc{
		"uptime":  {"how long each process must be up", nil, "1m", nil},
		"url":     {"must return 2xx; with `{{host}}`, at each process; also `{{service}}`, `{{color}}`", nil, "\"http://{{host}}:8080/ready\"", nil},
		"command": {"must exit 0", nil, "./fill-caches.sh", nil},
	}},
	{"Score", "", reflect.TypeFor[plan.Score](), map[string]fieldDoc{
		"floor": {"smallest weighted mean that passes, up to 1", required, "0.8", nil},
		"of":    {"the checks", required, "[{name: smoke, url: \"http://smoke.internal/\"}]", nil},
	}},
	{"Check of a score", "Exactly one of `command`, `url`, `prometheus` and `errorLogs`.", reflect.TypeFor[plan.Member](), map[string]fieldDoc{
		"name":       {"name of the check", required, "smoke", nil},
		"weight":     {"weight in the mean", 1, "2", nil},
		"floor":      {"smallest own score that passes", 0, "0.2", nil},
		"command":    {"as of a gate", nil, "./smoke.sh", nil},
		"url":        {"as of a gate", nil, "http://smoke.internal/", nil},
		"prometheus": {"as of a gate", nil, "{address: \"http://prometheus:9090\", query: up, min: 1}", nil},
		"errorLogs":  {"as of a gate", nil, "{max: 5}", nil},
	}},
	{"Notify", "Exactly one of `url` and `urlFromEnv`: [notifications](panel.md#notifications).", reflect.TypeFor[plan.Notify](), map[string]fieldDoc{
		"url":            {"gets a POST with JSON; `$(NAME)` reads a variable", nil, "https://chat.example/hooks/42", nil},
		"urlFromEnv":     {"variable with the URL", nil, "CHAT_URL", nil},
		"format":         {"format of the requests", "by the URL, else `json`", "dingtalk", toStrings(plan.Formats)},
		"language":       {"language of chat messages", "en", "zh", []string{"en", "zh"}},
		"panel":          {"address of the panel, for a link in each message", "`--url` of the panel that runs the release", "https://release.example", nil},
		"events":         {"events to send", "all", "[aborted, finished]", toStrings(plan.Events)},
		"headersFromEnv": {"headers, each with the variable that has its value", nil, "{Authorization: CHAT_TOKEN}", nil},
		"secretFromEnv":  {"variable with the secret that signs the message", "not signed", "CHAT_SECRET", nil},
	}},
	{"Stage", "A field of the plan that a stage has replaces the plan's as a whole. Two stages differ in channel, Nacos or namespace.", reflect.TypeFor[plan.Stage](), map[string]fieldDoc{
		"name":        {"name of the stage", required, "production", nil},
		"manual":      {"a person starts it with `apply --stage`", false, "true", nil},
		"nacos":       {"where its Nacos is", "the command's", "{namespace: pre}", nil},
		"channel":     {"as in the plan", nil, "checkout", nil},
		"replicas":    {"as in the plan", nil, "{order: 1}", nil},
		"config":      {"as in the plan", nil, "[{dataId: order.yaml, file: pre/order.yaml}]", nil},
		"drain":       {"as in the plan", nil, "{steps: [25]}", nil},
		"deploy":      {"as in the plan", nil, "{command: ./deploy.sh}", nil},
		"ramp":        {"as in the plan", nil, "{steps: [50]}", nil},
		"idle":        {"as in the plan", nil, "true", nil},
		"keepAborted": {"as in the plan", nil, "true", nil},
		"verify":      {"as in the plan", nil, "{manual: true}", nil},
		"balance":     {"as in the plan", nil, "{steps: [25]}", nil},
		"gates":       {"as in the plan", nil, "[]", nil},
		"jitter":      {"as in the plan", nil, "1s", nil},
		"waits":       {"as in the plan", nil, "{quiet: 5s}", nil},
		"caps":        {"as in the plan", nil, "{share: 70}", nil},
		"traceURL":    {"as in the plan", nil, `"https://jaeger.example/trace/{traceId}"`, nil},
		"notify":      {"as in the plan", nil, "[]", nil},
	}},
	{"Nacos of a stage", "What is missing is as the command has it.", reflect.TypeFor[plan.Nacos](), map[string]fieldDoc{
		"address":           {"host:port, several with commas", nil, "\"pre-nacos:8848\"", nil},
		"namespace":         {"its id", nil, "pre", nil},
		"registry":          {"address where services register", nil, "\"pre-registry:8848\"", nil},
		"registryNamespace": {"namespace where services register", nil, "pre", nil},
		"fromEnv":           {"for `BLUE_GREEN_NACOS_…` variables, others that hold the value", nil, "{BLUE_GREEN_NACOS_PASSWORD: PRE_PASSWORD}", nil},
	}},
	{"Gray rules", "The file of `bluegreen gray set`: [gray rules](gray.md).", reflect.TypeFor[transition.Gray](), grayRuleFields},
	{"Entry rule", "", reflect.TypeFor[sdk.EntryRule](), withField(entryRuleFields, "color", fieldDoc{"where matching requests go", required, "blue", colors})},
	{"Condition", "Exactly one field, and `attribute` where a value is compared: [conditions](gray.md#conditions).", reflect.TypeFor[condition.Condition](), map[string]fieldDoc{
		"attribute":   {"name of the attribute", nil, "user", nil},
		"in":          {"is one of these", nil, "[ann, bob]", nil},
		"list":        {"is in this list of ids", nil, "friends", nil},
		"prefix":      {"begins with this", nil, "qa-", nil},
		"glob":        {"looks like this", nil, "\"*.example.com\"", nil},
		"match":       {"matches this regular expression", nil, "\"^1[3-9]\"", nil},
		"number":      {"is a number in this range", nil, "{from: 18, below: 65}", nil},
		"version":     {"is a semantic version in this range", nil, "{from: 2.3.0, below: 3}", nil},
		"network":     {"is an address in one of these networks", nil, "[10.0.0.0/8]", nil},
		"agent":       {"is the user agent of one of these", nil, "[mobile, tablet]", condition.Classes},
		"percent":     {"is among so many percent of all values", nil, "12.5", nil},
		"thousandths": {"is a number whose last three digits are below this", nil, "30", nil},
		"chance":      {"so many percent of requests", nil, "5", nil},
		"time":        {"at these times", nil, "{from: \"08:00\", to: \"20:00\"}", nil},
		"all":         {"all of these match", nil, "[{attribute: user, in: [ann]}]", nil},
		"any":         {"one of these matches", nil, "[{attribute: user, in: [ann]}]", nil},
		"not":         {"this does not match", nil, "{attribute: user, in: [ann]}", nil},
	}},
	{"Range", "", reflect.TypeFor[condition.Between](), map[string]fieldDoc{
		"from":  {"smallest value", "no limit", "2.3.0", nil},
		"below": {"smallest value that is too large", "no limit", "3", nil},
	}},
	{"Ring", "", reflect.TypeFor[sdk.Ring](), map[string]fieldDoc{
		"name":    {"name of the ring", required, "G0", nil},
		"comment": {"text for readers", nil, "our own tenants", nil},
		"upTo":    {"share at which all its tenants have the new code, in percent; 100 for the last ring", required, "20", nil},
		"in":      {"its tenants", "those in no other ring", "[own, demo]", nil},
		"list":    {"list of ids with its tenants", nil, "friends", nil},
	}},
	{"Conditions of a lane", "The file of `bluegreen lane set --when`: [lanes](preview.md#which-requests-enter-a-lane).", reflect.TypeFor[struct {
		When []condition.Condition `yaml:"when"`
	}](), map[string]fieldDoc{"when": {"conditions that must all match", required, "[{attribute: user, in: [ann]}]", nil}}},
	{"Rules of version sets", "The file of `bluegreen line gray`: [version sets](version-sets.md).", reflect.TypeFor[line.Gray](), grayRuleFields},
	{"Rule of version sets", "", reflect.TypeFor[line.Rule](), withField(entryRuleFields, "take", fieldDoc{"the set that matching units take", required, "current", []string{string(line.Current), string(line.Previous)}})},
}

// grayRuleFields describes the fields that gray rules of channels and of version sets have in common.
var grayRuleFields = map[string]fieldDoc{
	"key":        {"attribute that keeps a user or tenant on one side", "none", "tenant", nil},
	"salt":       {"keeps the same users first in every release", "the release's name", "anything", nil},
	"attributes": {"the only attributes that rules may use, to find typing errors", "any", "[tenant, user]", nil},
	"entry":      {"rules; the first one that matches counts", "none", "[]", nil},
	"rings":      {"order of tenants", "none", "[]", nil},
}

// entryRuleFields describes the fields that both kinds of entry rules have in common.
var entryRuleFields = map[string]fieldDoc{
	"name":    {"name of the rule, for `explain` and metrics", required, "testers", nil},
	"comment": {"text for readers", nil, "quality assurance", nil},
	"when":    {"conditions that must all match", required, "[{attribute: user, in: [ann]}]", nil},
	"owner":   {"who answers for the rule", nil, "quality", nil},
	"expires": {"end of the rule", "never", "2026-12-24", nil},
}

// withField returns a copy of a table with another field.
func withField(fields map[string]fieldDoc, name string, a fieldDoc) map[string]fieldDoc {
	more := map[string]fieldDoc{name: a}
	maps.Copy(more, fields)
	return more
}
