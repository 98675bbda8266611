package layering

import (
	"slices"
	"strings"
	"testing"
)

// External libraries, by the prefix of their import paths.
var (
	nacosClientModules = []string{"github.com/nacos-group/nacos-sdk-go"}
	dubboModules       = []string{"dubbo.apache.org/dubbo-go", "github.com/apache/dubbo-getty", "github.com/apache/dubbo-go-hessian2", "github.com/dubbogo/gost"}
	rocketmqModules    = []string{"github.com/apache/rocketmq-client-go", "github.com/apache/rocketmq-clients"}
	zookeeperModules   = []string{"github.com/dubbogo/go-zookeeper", "github.com/go-zookeeper/zk", "github.com/samuel/go-zookeeper"}
	otelSDKModules     = []string{"go.opentelemetry.io/otel/sdk", "go.opentelemetry.io/otel/exporters"}
)

// servicePackages lists the public packages that are linked into services.
var servicePackages = []string{"/", "/bgconfig", "/bggrpc", "/bghttp", "/bgotel", "/sdk", "/tracing", "/registry", "/rpc", "/mq", "/job", "/worker"}

// routingPackages lists the internal parts of package registry.
var routingPackages = []string{"/internal/registry/route", "/internal/registry/directory"}

// operatorPackages lists the internal packages that only the operator's programs link.
var operatorPackages = []string{"/internal/control", "/internal/crossings", "/internal/registry/guard", "/internal/job/elasticjob"}

// upperInternals lists the internal packages that import public ones. Any package may link the others.
var upperInternals = slices.Concat(routingPackages, operatorPackages, []string{"/internal/rocketmq/handover"})

// productPackages lists the packages that are linked into services or into the operator's programs.
var productPackages = slices.Concat(servicePackages, upperInternals, []string{"/control"})

// coreSDKPackages lists the packages of sdk that work without a server.
var coreSDKPackages = []string{"/sdk$", "/internal/rules/condition", "/sdk/health", "/sdk/line"}

// withRegistry lists what an adapter for calls may link.
var withRegistry = append([]string{"/sdk", "/tracing", "/registry"}, routingPackages...)

func engine(names ...string) (paths []string) {
	for _, name := range names {
		paths = append(paths, "/internal/control/"+name)
	}
	return paths
}

// importRule is one rule for the import graph.
type importRule struct {
	name                    string
	packages                []string // packages to which the rule applies
	exemptPackages          []string // packages within packages to which the rule does not apply
	allowedDeps             []string // if set: the only packages of this module that may be linked, in addition to the package itself and the plain internal ones
	forbiddenDeps           []string // packages and libraries that must not be linked
	checksOnlyDirectImports bool     // forbiddenDeps applies only to direct imports
	reason                  string

	violatingExample pkg // an example that the rule must refuse
}

var importRules = []importRule{
	{
		name: "the module's own package knows no adapter", packages: []string{"/"}, allowedDeps: []string{"/sdk", "/tracing"},
		forbiddenDeps:    slices.Concat(dubboModules, rocketmqModules, zookeeperModules, otelSDKModules),
		reason:           "adapters attach from their own packages: a service links the middleware that it uses",
		violatingExample: pkg{path: "/", deps: []string{"/sdk", "/rpc"}},
	},
	{
		name: "sdk imports nothing of ours", packages: coreSDKPackages, allowedDeps: []string{},
		reason:           "everything else stands on it",
		violatingExample: pkg{path: "/sdk", deps: []string{"/tracing"}},
	},
	{
		name: "conditions know nothing of ours", packages: []string{"/internal/rules/condition"}, allowedDeps: []string{},
		reason:           "sdk is made of it, and other rules may be",
		violatingExample: pkg{path: "/internal/rules/condition", deps: []string{"/sdk"}},
	},
	{
		name: "sdk/line knows sdk only", packages: []string{"/sdk/line"}, allowedDeps: []string{"/sdk"},
		reason:           "a service that submits jobs to a batch engine needs no middleware of ours",
		violatingExample: pkg{path: "/sdk/line", deps: []string{"/sdk", "/tracing"}},
	},
	{
		name: "sdk/nacos knows sdk only", packages: []string{"/sdk/nacos"}, allowedDeps: []string{"/sdk"},
		reason:           "it is a source and a reporter, nothing more",
		violatingExample: pkg{path: "/sdk/nacos", deps: []string{"/sdk", "/registry"}},
	},
	{
		name: "tracing knows sdk only", packages: []string{"/tracing", "/internal/crossings"}, allowedDeps: []string{"/sdk"},
		reason:           "decisions travel the same way whatever the middleware",
		violatingExample: pkg{path: "/tracing", deps: []string{"/sdk", "/registry"}},
	},
	{
		name: "registry never knows another adapter", packages: append([]string{"/registry", "/internal/registry/guard"}, routingPackages...), allowedDeps: []string{"/sdk", "/tracing"},
		reason:           "adapters are chosen one by one",
		violatingExample: pkg{path: "/registry", deps: []string{"/sdk", "/rpc"}},
	},
	{
		name: "mq never knows another adapter", packages: []string{"/mq", "/internal/rocketmq/handover"}, allowedDeps: []string{"/sdk", "/tracing"},
		reason:           "adapters are chosen one by one",
		violatingExample: pkg{path: "/mq", deps: []string{"/sdk", "/registry"}},
	},
	{
		name: "bghttp knows registry, and no other adapter", packages: []string{"/bghttp"}, allowedDeps: withRegistry,
		reason:           "adapters are chosen one by one",
		violatingExample: pkg{path: "/bghttp", deps: []string{"/sdk", "/rpc"}},
	},
	{
		name: "bgotel knows sdk and tracing only", packages: []string{"/bgotel"}, allowedDeps: []string{"/sdk", "/tracing"},
		reason:           "it serves the spans of all adapters",
		violatingExample: pkg{path: "/bgotel", deps: []string{"/sdk", "/registry"}},
	},
	{
		name: "bgconfig knows sdk only", packages: []string{"/bgconfig"}, allowedDeps: []string{"/sdk"},
		reason:           "adapters are chosen one by one",
		violatingExample: pkg{path: "/bgconfig", deps: []string{"/sdk", "/registry"}},
	},
	{
		name: "job never knows another adapter", packages: []string{"/job", "/internal/job/elasticjob"}, allowedDeps: []string{"/sdk", "/tracing"},
		reason:           "adapters are chosen one by one",
		violatingExample: pkg{path: "/job/nacos", deps: []string{"/sdk", "/mq"}},
	},
	{
		name: "worker knows no adapter but job", packages: []string{"/worker"}, allowedDeps: []string{"/sdk", "/tracing", "/job"},
		forbiddenDeps:    slices.Concat(dubboModules, rocketmqModules, zookeeperModules, otelSDKModules),
		reason:           "it shares the member lists of jobs, and the service brings its own queue",
		violatingExample: pkg{path: "/worker", deps: []string{"/sdk", "/mq"}},
	},
	{
		name: "rpc knows no adapter but registry", packages: []string{"/rpc"}, allowedDeps: withRegistry,
		reason:           "adapters are chosen one by one",
		violatingExample: pkg{path: "/rpc", deps: []string{"/sdk", "/job"}},
	},
	{
		name: "bggrpc knows no adapter but registry", packages: []string{"/bggrpc"}, allowedDeps: withRegistry,
		forbiddenDeps:    slices.Concat(dubboModules, rocketmqModules, zookeeperModules, otelSDKModules),
		reason:           "a service with grpc-go links no other middleware",
		violatingExample: pkg{path: "/bggrpc", deps: []string{"/sdk", "dubbo.apache.org/dubbo-go/v3/common"}},
	},
	{
		name: "workarounds know sdk only", packages: []string{"/rpc/internal/workaround"}, allowedDeps: []string{"/sdk", "/rpc/internal/private"},
		reason:           "when dubbo-go has fixed a defect, its file goes without changes to the others",
		violatingExample: pkg{path: "/rpc/internal/workaround", deps: []string{"/rpc"}},
	},
	{
		name: "batches know nothing of ours", packages: []string{"/internal/control/plan/batch"}, allowedDeps: []string{},
		reason:           "plans are written by it, and the store asks it",
		violatingExample: pkg{path: "/internal/control/plan/batch", deps: []string{"/internal/control/store"}},
	},
	{
		name: "documents know the fleet only", packages: []string{"/internal/control/store/documents"},
		allowedDeps:      []string{"/sdk", "/internal/control/fleet$"},
		reason:           "each package of control may have documents of its own",
		violatingExample: pkg{path: "/internal/control/store/documents", deps: []string{"/internal/control/store"}},
	},
	{
		name: "retests, findings and statistics know no other package of the engine", packages: engine("verdict/retest", "verdict/finding", "verdict/stats"), allowedDeps: []string{"/sdk"},
		reason:           "the verdict and the response share them",
		violatingExample: pkg{path: "/internal/control/verdict/retest", deps: []string{"/internal/control/verdict"}},
	},
	{
		name: "the response does no I/O", packages: engine("response/monitor", "verdict/measure", "verdict/baseline"),
		allowedDeps:      append(engine("verdict/measure", "verdict/baseline", "fleet/counts", "response$", "verdict/finding", "response/ramp", "fleet/reporting", "verdict/retest", "verdict/stats", "fleet$"), "/sdk", "/internal/control/plan$", "/internal/control/plan/batch"),
		reason:           "the runner, the preview and the simulations of the verdict share it",
		violatingExample: pkg{path: "/internal/control/response/monitor", deps: []string{"/internal/control/store"}},
	},
	{
		name: "deciding links no measuring", packages: engine("response$", "verdict/finding"),
		allowedDeps:      append(engine("verdict/finding", "response/ramp", "verdict/retest", "verdict/stats", "fleet$"), "/sdk", "/internal/control/plan$", "/internal/control/plan/batch"),
		reason:           "it reads only findings, so that a new detector changes no decision rule",
		violatingExample: pkg{path: "/internal/control/response", deps: []string{"/internal/control/verdict/baseline"}},
	},
	{
		name: "deciding reads no counts", packages: engine("response$", "verdict/finding"), checksOnlyDirectImports: true,
		forbiddenDeps:    []string{"/internal/report/outcome", "/internal/report/progress", "/internal/report/inventory", "/internal/control/fleet"},
		reason:           "package measure turns the reports into findings",
		violatingExample: pkg{path: "/internal/control/response", imports: []string{"/internal/report/outcome"}},
	},
	{
		name: "reporting and ramps know the fleet only", packages: []string{"/internal/control/fleet/reporting", "/internal/control/response/ramp"},
		allowedDeps:      []string{"/sdk", "/internal/control/fleet$"},
		reason:           "the store, the gates, the runner and the preview share them",
		violatingExample: pkg{path: "/internal/control/fleet/reporting", deps: []string{"/internal/control/store"}},
	},
	{
		name: "the counts know sdk only", packages: engine("fleet/counts"), allowedDeps: []string{"/sdk"},
		reason:           "the verdict, the baseline and the search for a cause all read them",
		violatingExample: pkg{path: "/internal/control/fleet/counts", deps: []string{"/internal/control/verdict/baseline"}},
	},
	{
		name: "the cause knows the counts only", packages: engine("verdict/cause"), allowedDeps: append(engine("fleet/counts"), "/sdk"),
		reason:           "it explains a stop from the reports, whatever has decided it",
		violatingExample: pkg{path: "/internal/control/verdict/cause", deps: []string{"/internal/control/verdict"}},
	},
	{
		name: "messages know nothing of ours", packages: []string{"/internal/message$"}, forbiddenDeps: []string{"/internal", "/sdk"},
		reason:           "each package may declare messages",
		violatingExample: pkg{path: "/internal/message", deps: []string{"/internal/control/store"}},
	},
	{
		name: "the fleet knows sdk only", packages: []string{"/internal/control/fleet$"}, allowedDeps: []string{"/sdk"},
		reason:           "it checks process reports, whatever is done with the result",
		violatingExample: pkg{path: "/internal/control/fleet", deps: []string{"/internal/control/store"}},
	},
	{
		name: "the checks of the set-up reach no store", packages: engine("preflight$"),
		allowedDeps:      append(engine("fleet$", "store/certificate", "preflight/coverage", "preflight/difference", "store/documents", "fleet/reporting", "response/ramp"), "/sdk", "/internal/control/plan$", "/internal/control/plan/batch"),
		reason:           "a check is a function of a snapshot, so that lint, plan and each step get the same answer",
		violatingExample: pkg{path: "/internal/control/preflight", deps: []string{"/internal/control/store"}},
	},
	{
		name: "the certificate knows the fleet only", packages: []string{"/internal/control/store/certificate"}, allowedDeps: []string{"/sdk", "/internal/control/fleet$"},
		reason:           "its evidence is in the process reports",
		violatingExample: pkg{path: "/internal/control/store/certificate", deps: []string{"/internal/control/fleet", "/internal/control/store"}},
	},
	{
		name: "the roster knows the fleet and documents only", packages: []string{"/internal/control/fleet/roster"},
		allowedDeps:      []string{"/sdk", "/internal/control/fleet$", "/internal/control/store/documents"},
		reason:           "it stores the fleet, whichever operation waits for it",
		violatingExample: pkg{path: "/internal/control/fleet/roster", deps: []string{"/internal/control/store/certificate"}},
	},
	{
		name: "a plain internal package links only its kind", packages: []string{"/internal"}, exemptPackages: append([]string{"/internal/test"}, upperInternals...),
		allowedDeps: []string{}, forbiddenDeps: upperInternals,
		reason:           "every top-level package may import it, so an import in the other direction makes a cycle between folders",
		violatingExample: pkg{path: "/internal/wait/barrier", deps: []string{"/sdk"}},
	},
	{
		name: "routing links no middleware", packages: []string{"/internal/registry/route"}, allowedDeps: []string{"/sdk", "/tracing"},
		forbiddenDeps:    slices.Concat(nacosClientModules, dubboModules, rocketmqModules, zookeeperModules, otelSDKModules),
		reason:           "the adapters of all RPC frameworks and the simulation share it",
		violatingExample: pkg{path: "/internal/registry/route/view", deps: []string{"/registry"}},
	},
	{
		name: "control knows sdk only", packages: []string{"/control", "/internal/control"}, allowedDeps: []string{"/sdk"},
		reason:           "the operator's side needs no middleware",
		violatingExample: pkg{path: "/internal/control/release", deps: []string{"/sdk", "/rpc"}},
	},
	{
		name: "a service links nothing of the operator", packages: slices.Concat(servicePackages, routingPackages), forbiddenDeps: append([]string{"/control"}, operatorPackages...),
		reason:           "a service pays for what it uses, and needs neither the engine nor the Chinese texts",
		violatingExample: pkg{path: "/sdk/nacos", deps: []string{"/internal/control/panel/i18n"}},
	},
	{
		name: "the product calls the engine directly", packages: []string{"/cmd", "/internal"}, exemptPackages: []string{"/internal/test"}, forbiddenDeps: []string{"/control"},
		reason:           "the packages in control are only the promise to the programs of users",
		violatingExample: pkg{path: "/cmd/bluegreen", deps: []string{"/control/run"}},
	},
	{
		name: "product packages never import devstack", packages: productPackages, forbiddenDeps: []string{"/devstack"},
		reason:           "test servers do not belong in a service",
		violatingExample: pkg{path: "/rpc", deps: []string{"/sdk", "/devstack"}},
	},
	{
		name: "devstack knows nothing of the product but sdk", packages: []string{"/devstack"}, allowedDeps: []string{"/sdk"},
		reason:           "a server that shares code with its client agrees with its bugs",
		violatingExample: pkg{path: "/devstack", deps: []string{"/registry"}},
	},
	{
		name: "product packages never import the tests' helpers", packages: append([]string{"/cmd"}, productPackages...), forbiddenDeps: []string{"/internal/test"},
		reason:           "internal holds what ships, and internal/test what does not",
		violatingExample: pkg{path: "/internal/control/store", deps: []string{"/internal/test/sim"}},
	},
	{
		name: "journeys know the product only from outside", packages: []string{"/internal/test/journey$"}, allowedDeps: []string{},
		reason:           "a suite that links the product can set what users cannot",
		violatingExample: pkg{path: "/internal/test/journey", deps: []string{"/internal/control/store"}},
	},
	{
		name: "no library imports programs", packages: append([]string{"/devstack"}, productPackages...),
		forbiddenDeps:    []string{"/cmd", "/examples", "/integration", "/benchmarks"},
		reason:           "they are ends, not parts",
		violatingExample: pkg{path: "/internal/control/panel", deps: []string{"/cmd/bluegreen/view"}},
	},
	{
		name: "sdk links no middleware", packages: coreSDKPackages,
		forbiddenDeps:    slices.Concat(nacosClientModules, dubboModules, rocketmqModules, zookeeperModules, otelSDKModules),
		reason:           "a process that only reads the rules stays small",
		violatingExample: pkg{path: "/sdk", deps: []string{"github.com/nacos-group/nacos-sdk-go/v2/vo"}},
	},
	{
		name: "sdk/nacos links the Nacos client only", packages: []string{"/sdk/nacos"},
		forbiddenDeps:    slices.Concat(dubboModules, rocketmqModules, zookeeperModules, otelSDKModules),
		reason:           "control and every adapter use it",
		violatingExample: pkg{path: "/sdk/nacos", deps: []string{"github.com/dubbogo/gost/log/logger"}},
	},
	{
		name: "tracing links the OpenTelemetry API and no middleware", packages: []string{"/tracing"},
		forbiddenDeps:    slices.Concat(nacosClientModules, dubboModules, rocketmqModules, zookeeperModules, otelSDKModules),
		reason:           "the application chooses its OpenTelemetry SDK",
		violatingExample: pkg{path: "/tracing", deps: []string{"go.opentelemetry.io/otel/sdk/trace"}},
	},
	{
		name: "registry, mq and job link no dubbo-go", packages: append([]string{"/registry", "/mq", "/job"}, upperInternals...), forbiddenDeps: dubboModules,
		reason:           "they serve programs that use another RPC framework",
		violatingExample: pkg{path: "/registry", deps: []string{"dubbo.apache.org/dubbo-go/v3/common"}},
	},
	{
		name: "rpc links no RocketMQ and no ZooKeeper", packages: []string{"/rpc"}, forbiddenDeps: slices.Concat(rocketmqModules, zookeeperModules),
		reason:           "a service pays for what it uses",
		violatingExample: pkg{path: "/rpc", deps: []string{"github.com/dubbogo/go-zookeeper/zk"}},
	},
	{
		name: "only the adapter of a logger links it", packages: []string{"/tracing$", "/tracing/errlog$"},
		forbiddenDeps:    []string{"go.uber.org/zap", "github.com/sirupsen/logrus"},
		reason:           "a service links the logger that it uses",
		violatingExample: pkg{path: "/tracing/errlog", deps: []string{"go.uber.org/zap"}},
	},
	{
		name: "choosing an instance is arithmetic", packages: []string{"/internal/registry/balance"}, allowedDeps: []string{},
		forbiddenDeps:    slices.Concat(nacosClientModules, dubboModules, rocketmqModules, zookeeperModules, otelSDKModules),
		reason:           "every adapter may balance with it",
		violatingExample: pkg{path: "/internal/registry/balance", deps: []string{"/rpc"}},
	},
	{
		name: "reading input knows nothing of ours", packages: []string{"/internal/input"}, allowedDeps: []string{},
		forbiddenDeps:    slices.Concat(nacosClientModules, dubboModules, rocketmqModules, zookeeperModules, otelSDKModules),
		reason:           "every package reads its input with it",
		violatingExample: pkg{path: "/internal/input/fields", deps: []string{"/sdk"}},
	},
	{
		name: "only the command reads workbooks", packages: append([]string{"/devstack"}, productPackages...), forbiddenDeps: []string{"github.com/xuri/excelize"},
		reason:           "no service reads a spreadsheet",
		violatingExample: pkg{path: "/internal/control/panel", deps: []string{"/internal/input/ids", "github.com/xuri/excelize/v2"}},
	},
	{
		name: "control links no dubbo-go and no RocketMQ", packages: []string{"/control", "/internal/control"}, forbiddenDeps: slices.Concat(dubboModules, rocketmqModules),
		reason:           "the command starts in milliseconds",
		violatingExample: pkg{path: "/internal/control/store", deps: []string{"github.com/apache/rocketmq-client-go/v2"}},
	},
	{
		name: "product packages do not import testing", packages: productPackages, forbiddenDeps: []string{"testing"}, checksOnlyDirectImports: true,
		reason:           "it registers flags in the service's binary",
		violatingExample: pkg{path: "/sdk", imports: []string{"testing"}},
	},
	{
		name: "no package imports the archived YAML library", packages: append([]string{"/cmd", "/devstack", "/examples", "/internal"}, productPackages...),
		forbiddenDeps: []string{"gopkg.in/yaml.v3"}, checksOnlyDirectImports: true,
		reason:           "use its successor go.yaml.in/yaml/v3",
		violatingExample: pkg{path: "/sdk", imports: []string{"gopkg.in/yaml.v3"}},
	},
	{
		name: "libraries log with slog", packages: append([]string{"/devstack"}, productPackages...), forbiddenDeps: []string{"log"}, checksOnlyDirectImports: true,
		reason:           "one logger, the application's",
		violatingExample: pkg{path: "/rpc", imports: []string{"log"}},
	},
}

// findViolations returns the dependencies of p that violate the rule.
func (r *importRule) findViolations(p pkg) (bad []string) {
	if !isUnderAnyRoot(p.path, r.packages) || isUnderAnyRoot(p.path, r.exemptPackages) {
		return nil
	}
	links := p.deps
	if r.checksOnlyDirectImports {
		links = p.imports
	}
	for _, d := range links {
		if r.forbidsImport(d) {
			bad = append(bad, d)
		}
		if r.allowedDeps != nil && strings.HasPrefix(d, "/") && !r.allowsImport(d) {
			bad = append(bad, d)
		}
	}
	return bad
}

func (r *importRule) forbidsImport(d string) bool {
	if r.checksOnlyDirectImports { // "log" does not include "log/slog"
		return slices.Contains(r.forbiddenDeps, d)
	}
	return isUnderAnyRoot(d, r.forbiddenDeps)
}

func (r *importRule) allowsImport(d string) bool {
	if isUnderAnyRoot(d, []string{"/internal"}) && !isUnderAnyRoot(d, upperInternals) {
		return true
	}
	if isUnderAnyRoot(d, r.packages) {
		return true
	}
	return isUnderAnyRoot(d, r.allowedDeps)
}

func TestPackagesFollowImportRules(t *testing.T) {
	pkgs := loadImportGraph(t)
	for _, r := range importRules {
		t.Run(r.name, func(t *testing.T) {
			seen := false
			for _, p := range pkgs {
				seen = seen || isUnderAnyRoot(p.path, r.packages)
				for _, d := range r.findViolations(p) {
					t.Errorf("%s links %s: %s", strings.TrimPrefix(p.path, "/"), strings.TrimPrefix(d, "/"), r.reason)
				}
			}
			if !seen {
				t.Errorf("no package in %v", r.packages)
			}
		})
	}
}

func TestEachRuleRejectsItsViolatingExample(t *testing.T) {
	names := map[string]bool{}
	for _, r := range importRules {
		if names[r.name] {
			t.Errorf("two rules are named %q", r.name)
		}
		names[r.name] = true
		if len(r.findViolations(r.violatingExample)) == 0 {
			t.Errorf("%s: lets %+v pass", r.name, r.violatingExample)
		}
	}
}

func TestRulesAcceptAllowedImports(t *testing.T) {
	tests := []struct {
		name string
		p    pkg
	}{
		{"rpc on its floor", pkg{path: "/rpc", deps: []string{"/sdk", "/sdk/nacos", "/tracing", "/registry", "/rpc/internal/route", "/internal/x", "dubbo.apache.org/dubbo-go/v3/common"}}},
		{"sdk with yaml", pkg{path: "/sdk", deps: []string{"go.yaml.in/yaml/v3", "log"}, imports: []string{"log/slog"}}},
		{"tracing with the API", pkg{path: "/tracing", deps: []string{"/sdk", "go.opentelemetry.io/otel/trace"}}},
		{"the command with everything", pkg{path: "/cmd/bluegreen", deps: []string{"/internal/control/store", "/devstack", "/rpc"}, imports: []string{"testing"}}},
		{"devstack in tests", pkg{path: "/devstack", imports: []string{"testing"}}},
	}
	for _, tt := range tests {
		for _, r := range importRules {
			if bad := r.findViolations(tt.p); len(bad) != 0 {
				t.Errorf("%s: rule %q refuses %v", tt.name, r.name, bad)
			}
		}
	}
}

// TestEveryPackageHasARule fails if there is a top-level directory without a rule.
func TestEveryPackageHasARule(t *testing.T) {
	known := append([]string{"/devstack", "/cmd", "/examples", "/internal", "/sdk/nacos"}, slices.Concat(coreSDKPackages, productPackages)...)
	known = slices.DeleteFunc(known, func(root string) bool { return root == "/sdk" }) // its packages have different rules
	for _, p := range loadImportGraph(t) {
		if strings.HasPrefix(p.path, "/") && !isUnderAnyRoot(p.path, known) {
			t.Errorf("package %s has no rule: add it here and its line to ARCHITECTURE.md", p.path)
		}
	}
}
