package rpc_test

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"

	"github.com/bluegreen-go/bluegreen/internal/test/dubbotest"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
	"github.com/bluegreen-go/bluegreen/internal/test/tier"
	"github.com/bluegreen-go/bluegreen/rpc"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// strategies lists dubbo-go's cluster strategies, each with the load balancer for its test.
var strategies = map[string]string{
	constant.ClusterKeyFailover:        constant.LoadBalanceKeyRandom,
	constant.ClusterKeyFailfast:        constant.LoadBalanceKeyRandom,
	constant.ClusterKeyFailsafe:        constant.LoadBalanceKeyRandom,
	constant.ClusterKeyFailback:        constant.LoadBalanceKeyRandom,
	constant.ClusterKeyForking:         constant.LoadBalanceKeyRandom,
	constant.ClusterKeyBroadcast:       constant.LoadBalanceKeyRandom,
	constant.ClusterKeyAvailable:       constant.LoadBalanceKeyRandom,
	constant.ClusterKeyZoneAware:       constant.LoadBalanceKeyRandom,
	constant.ClusterKeyAdaptiveService: constant.LoadBalanceKeyP2C, // supports no other load balancer
}

// balancers lists dubbo-go's load balancers.
var balancers = []string{
	constant.LoadBalanceKeyRandom,
	constant.LoadBalanceKeyRoundRobin,
	constant.LoadBalanceKeyLeastActive,
	constant.LoadBalanceKeyConsistentHashing,
	constant.LoadBalanceKeyP2C,
	constant.LoadBalanceKeyInterleavedWeightedRoundRobin,
	constant.LoadBalanceKeyAliasMethod,
	constant.LoadBalanceKeyAdaptive,
}

// This test fails if another version of dubbo-go has new strategies or load balancers. Check them
// before you use the version.
func TestStrategiesAreKnown(t *testing.T) {
	var want []string
	for name := range strategies {
		want = append(want, name)
		if _, err := extension.GetCluster(name); err != nil {
			t.Errorf("cluster strategy %s is not linked: %v", name, err)
		}
	}
	slices.Sort(want)
	if got := clustersOfDubbo(t); !slices.Equal(got, want) {
		t.Errorf("dubbo-go has the cluster strategies %q, tested are %q", got, want)
	}
	got := slices.DeleteFunc(extension.GetAllLoadbalanceNames(), func(name string) bool { return name == rpc.LoadBalancer })
	slices.Sort(got)
	if want := slices.Sorted(slices.Values(balancers)); !slices.Equal(got, want) {
		t.Errorf("dubbo-go has the load balancers %q, tested are %q", got, want)
	}
}

// clustersOfDubbo reads the names of the cluster strategies from dubbo-go's source, because their
// map cannot be listed.
func clustersOfDubbo(t *testing.T) (names []string) {
	t.Helper()
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "dubbo.apache.org/dubbo-go/v3").Output()
	if err != nil {
		t.Fatal(err)
	}
	dir := strings.TrimSpace(string(out))
	values := map[string]string{}
	walkSourceFiles(t, filepath.Join(dir, "common", "constant"), func(n ast.Node) {
		spec, ok := n.(*ast.ValueSpec)
		if !ok || len(spec.Values) != len(spec.Names) {
			return
		}
		for i, name := range spec.Names {
			values[name.Name] = stringLiteralValue(spec.Values[i])
		}
	})
	walkSourceFiles(t, filepath.Join(dir, "cluster"), func(n ast.Node) {
		call, ok := n.(*ast.CallExpr)
		if !ok || len(call.Args) == 0 {
			return
		}
		if f, ok := call.Fun.(*ast.SelectorExpr); !ok || f.Sel.Name != "SetCluster" {
			return
		}
		name := stringLiteralValue(call.Args[0])
		if s, ok := call.Args[0].(*ast.SelectorExpr); ok {
			name = values[s.Sel.Name]
		}
		names = append(names, name)
	})
	slices.Sort(names)
	return names
}

func stringLiteralValue(e ast.Expr) string {
	lit, ok := e.(*ast.BasicLit)
	if !ok {
		return ""
	}
	text, _ := strconv.Unquote(lit.Value)
	return text
}

// walkSourceFiles calls visit for the syntax of all Go files in a folder except tests.
func walkSourceFiles(t *testing.T, dir string, visit func(ast.Node)) {
	t.Helper()
	err := filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return err
		}
		file, err := parser.ParseFile(token.NewFileSet(), path, nil, parser.SkipObjectResolution)
		if err == nil {
			ast.Inspect(file, func(n ast.Node) bool { visit(n); return true })
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
}

// startTwoOrderNodesPerColor starts a registry with two orders and one payment of each colour. The orders support
// dubbo-go's adaptive service.
func startTwoOrderNodesPerColor(t *testing.T) (gateway *dubbotest.Node, orders sdk.PerColor[[]*dubbotest.Node]) {
	t.Helper()
	w := newTestRegistry(t, activeChannel("checkout", 1, 1, 3, "order", "payment"))
	w.startBlueAndGreen("payment")
	var all []*dubbotest.Node
	for _, color := range []sdk.Color{sdk.Blue, sdk.Green, sdk.Blue, sdk.Green} {
		cfg := w.config("order", color.String(), "x.payment")
		cfg.Adaptive = true
		n := dubbotest.Spawn(t, cfg)
		all = append(all, n)
		orders = orders.With(color, append(orders.Of(color), n))
	}
	for _, n := range all {
		n.AwaitReady()
	}
	gateway = w.startGateway(1, "x.order")
	w.awaitConverged(1, all...)
	return gateway, orders
}

// Every cluster strategy and every load balancer keeps colour and share.
func TestStrategiesKeepTheirColour(t *testing.T) {
	tier.Processes(t)
	t.Parallel()
	gateway, orders := startTwoOrderNodesPerColor(t)
	var ways []string
	for cluster, balancer := range strategies {
		ways = append(ways, cluster+","+balancer)
	}
	for _, balancer := range append([]string{rpc.LoadBalancer}, balancers...) {
		ways = append(ways, constant.ClusterKeyFailover+","+balancer)
	}
	slices.Sort(ways)
	var all sdk.PerColor[int]
	requests := soak.Pick(12, 80)
	for _, way := range slices.Compact(ways) {
		t.Run(way, func(t *testing.T) {
			iface := "x.order@" + way
			eventually.True(t, "the reference sees the orders", func() bool { return len(gateway.Call(iface, "", 1, 1).Errors) == 0 })
			got := gateway.Call(iface, "x.payment;x.payment", requests, 4)
			wantSticky(t, got)
			c := repliesByColor(got)
			wantShare(t, c, 0.25)
			all.Blue, all.Green = all.Blue+c.Blue, all.Green+c.Green
			one := repliesByColor(gateway.CallInOneRequest(iface, "", 10, 2))
			if one.Blue+one.Green != 10 || one.Blue > 0 && one.Green > 0 {
				t.Errorf("one request's calls: %+v, want 10 of one colour", one)
			}
		})
	}
	wantShare(t, all, 0.25)
	if n := gateway.Crossings("checkout", "load-balancer"); n != 0 {
		t.Errorf("load balancers left the colour %d times", n)
	}
	for _, n := range slices.Concat(orders.Blue, orders.Green) {
		wantNoMisroutedCalls(t, n)
		wantInFlight(t, n, 0)
	}
	wantInFlight(t, gateway, 0)
}
