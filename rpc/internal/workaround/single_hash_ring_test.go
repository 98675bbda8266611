package workaround

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"dubbo.apache.org/dubbo-go/v3/cluster/loadbalance"
	_ "dubbo.apache.org/dubbo-go/v3/cluster/loadbalance/consistenthashing"
	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/common/extension"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"
	"dubbo.apache.org/dubbo-go/v3/protocol/invocation"

	"google.golang.org/protobuf/types/known/wrapperspb"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

// servers returns instances at ports from..from+n-1.
func servers(from, n int, params ...common.Option) []base.Invoker {
	var all []base.Invoker
	for i := range n {
		url := common.NewURLWithOptions(append([]common.Option{
			common.WithInterface("x.order"), common.WithIp("127.0.0.1"), common.WithPort(fmt.Sprint(from + i)),
		}, params...)...)
		all = append(all, &instance{url: url})
	}
	return all
}

func invocationWithArgs(args ...any) base.Invocation {
	return invocation.NewRPCInvocationWithOptions(invocation.WithMethodName("Who"), invocation.WithArguments(args))
}

func TestConsistentHashPicksFromTheList(t *testing.T) {
	all := servers(2000, 12)
	lb := &ConsistentHash{}
	property.Check(t, func(t *rapid.T) {
		list := rapid.SliceOfNDistinct(rapid.IntRange(0, len(all)-1), 1, len(all), rapid.ID[int]).Draw(t, "list")
		key := rapid.String().Draw(t, "key")
		var given []base.Invoker
		for _, i := range list {
			given = append(given, all[i])
		}
		got := lb.Select(given, invocationWithArgs(key))
		if !slices.Contains(given, got) {
			t.Fatalf("picked %v, which is not in the list", got)
		}
		if again := lb.Select(given, invocationWithArgs(key)); again != got {
			t.Fatal("the same key went elsewhere")
		}
		slices.Reverse(given)
		if other := (&ConsistentHash{}).Select(given, invocationWithArgs(key)); other != got {
			t.Fatal("the pick depends on the order of the list")
		}
	})
	for service, rings := range lb.rings {
		if len(rings) > maxRingsPerService {
			t.Errorf("%d rings kept for %q, want at most %d", len(rings), service, maxRingsPerService)
		}
	}
}

// Calls alternate between the lists of two colours. Each key keeps its instance in both lists.
func TestConsistentHashKeepsTwoLists(t *testing.T) {
	lb, blue, green := &ConsistentHash{}, servers(2000, 4), servers(3000, 4)
	first := map[string]base.Invoker{}
	for i := range 4000 {
		list, key := blue, fmt.Sprint("user-", i%100)
		if i%2 == 1 {
			list = green
		}
		got := lb.Select(list, invocationWithArgs(key))
		if !slices.Contains(list, got) {
			t.Fatalf("call %d left its colour", i)
		}
		id := fmt.Sprint(key, i%2)
		if first[id] == nil {
			first[id] = got
		}
		if first[id] != got {
			t.Fatalf("call %d: %s has moved", i, id)
		}
	}
	if n := len(lb.rings[blue[0].GetURL().ServiceKey()]); n != 2 {
		t.Errorf("%d rings, want 2", n)
	}
}

// A new list of a known service keeps the rings of all others, even if the cache is full.
func TestConsistentHashKeepsRingsOfOtherServices(t *testing.T) {
	lb, all := &ConsistentHash{}, servers(2000, 2)
	for i := range maxServices {
		lb.ring(fmt.Sprint("service-", i), all, 4)
	}
	lb.ring("service-0", all[:1], 4)
	if got := len(lb.rings); got != maxServices {
		t.Errorf("after a new list of a known service: rings of %d services, want %d", got, maxServices)
	}
	if got := len(lb.rings["service-0"]); got != 2 {
		t.Errorf("%d rings of the service, want 2", got)
	}
	lb.ring("another service", all, 4)
	if got := len(lb.rings); got != 1 {
		t.Errorf("after one service too many: rings of %d services, want 1", got)
	}
}

// dubbo-go's own load balancer builds a ring whenever the list differs from the last one. This is the reason for the
// replacement.
func TestBuiltInConsistentHashKeepsOneRing(t *testing.T) {
	blue, green, inv := servers(2000, 4), servers(3000, 4), invocationWithArgs("key")
	for lb, wantRebuild := range map[loadbalance.LoadBalance]bool{extension.GetLoadbalance(constant.LoadBalanceKeyConsistentHashing): true, &ConsistentHash{}: false} {
		allocationsWith := func(second []base.Invoker) float64 {
			return testing.AllocsPerRun(20, func() { lb.Select(blue, inv); lb.Select(second, inv) })
		}
		if one, two := allocationsWith(blue), allocationsWith(green); (two > 1.5*one) != wantRebuild {
			t.Errorf("%T: %v allocations with one list and %v with two; want that it builds its ring again: %t", lb, one, two, wantRebuild)
		}
	}
}

func TestConsistentHashMovesOnlyKeysOfRemovedInstance(t *testing.T) {
	const keys = 10000
	lb, all := &ConsistentHash{}, servers(2000, 10)
	gone := all[rand.IntN(len(all))]
	left := slices.DeleteFunc(slices.Clone(all), func(x base.Invoker) bool { return x == gone })
	had := map[base.Invoker]int{}
	for i := range keys {
		before, after := lb.Select(all, invocationWithArgs(fmt.Sprint(i))), lb.Select(left, invocationWithArgs(fmt.Sprint(i)))
		had[before]++
		if before != gone && before != after {
			t.Fatalf("key %d moved from an instance that is still there", i)
		}
	}
	for x, n := range had {
		if n < keys/20 || n > keys/5 {
			t.Errorf("instance %s has %d of %d keys, want about a tenth", x.GetURL().Port, n, keys)
		}
	}
}

func TestConsistentHashParameters(t *testing.T) {
	param := func(k, v string) common.Option { return common.WithParamsValue(k, v) }
	generic := func(args any) base.Invocation {
		return invocation.NewRPCInvocationWithOptions(invocation.WithMethodName(constant.Generic),
			invocation.WithArguments([]any{"Who", []string{"a", "b"}, args}))
	}
	for _, c := range []struct {
		name   string
		params []common.Option
		a, b   base.Invocation
		same   bool
	}{
		{"the first argument by default", nil, invocationWithArgs("k", "1"), invocationWithArgs("k", "2"), true},
		{"of the service", []common.Option{param("hash.arguments", "1")}, invocationWithArgs("1", "k"), invocationWithArgs("2", "k"), true},
		{"of the method", []common.Option{param("hash.arguments", "0"), param("methods.Who.hash.arguments", "1")}, invocationWithArgs("1", "k"), invocationWithArgs("2", "k"), true},
		{"two arguments", []common.Option{param("hash.arguments", "0, 1")}, invocationWithArgs("k", "1"), invocationWithArgs("k", "2"), false},
		{"messages", nil, invocationWithArgs(wrapperspb.String("k")), invocationWithArgs(wrapperspb.String("k")), true},
		{"other messages", nil, invocationWithArgs(wrapperspb.String("k1")), invocationWithArgs(wrapperspb.String("k2")), false},
		{"generic calls", nil, generic([]any{"k", "1"}), generic([]any{"k", "2"}), true},
		{"generic calls and others", nil, generic([]any{"k", "1"}), invocationWithArgs("k"), true},
		{"other generic calls", nil, generic([]any{"k1"}), generic([]any{"k2"}), false},
		{"arguments that there are not", []common.Option{param("hash.arguments", "7,x")}, invocationWithArgs("1"), invocationWithArgs("2"), true},
	} {
		t.Run(c.name, func(t *testing.T) {
			lb, list := &ConsistentHash{}, servers(2000, 50, c.params...)
			if got := lb.Select(list, c.a) == lb.Select(list, c.b); got != c.same {
				t.Errorf("same instance: %t, want %t", got, c.same)
			}
		})
	}
	few := &ConsistentHash{}
	list := servers(2000, 3, common.WithParamsValue("methods.Who.hash.nodes", "4"))
	few.Select(list, invocationWithArgs("k"))
	if got := len(few.rings[list[0].GetURL().ServiceKey()][0].points); got != 3*4 {
		t.Errorf("%d points, want 12: hash.nodes is 4", got)
	}
}

// Callers in other languages rely on the same positions on the ring.
func TestConsistentHashMatchesDubboRing(t *testing.T) {
	lb, list := &ConsistentHash{}, servers(20880, 5)
	want := map[string]string{}
	dubbo := extension.GetLoadbalance(constant.LoadBalanceKeyConsistentHashing)
	for i := range 1000 {
		key := fmt.Sprint("order-", i)
		want[key] = dubbo.Select(list, invocationWithArgs(key)).GetURL().Port
		if got := lb.Select(list, invocationWithArgs(key)).GetURL().Port; got != want[key] {
			t.Fatalf("key %s goes to %s, with dubbo-go's own ring to %s", key, got, want[key])
		}
	}
}

func BenchmarkConsistentHash(b *testing.B) {
	for _, n := range []int{10, 100, 1000} {
		b.Run(fmt.Sprint(n), func(b *testing.B) {
			lb, list, inv := &ConsistentHash{}, servers(2000, n), invocationWithArgs("user-17")
			lb.Select(list, inv)
			b.ReportAllocs()
			for b.Loop() {
				lb.Select(list, inv)
			}
		})
	}
}
