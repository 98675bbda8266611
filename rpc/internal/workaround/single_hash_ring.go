// Defect: the load balancer "consistenthashing" of dubbo-go v3.3.3 keeps one ring per method. In a release, calls
// alternate between the lists of the two colours. Each change builds the ring again, under a lock of the whole process.
//
// Workaround: ConsistentHash replaces it, with the same ring and one ring for each list.
//
// Obsolete when: TestBuiltInConsistentHashKeepsOneRing fails.

package workaround

import (
	"crypto/md5" //nolint:gosec // the ring is Dubbo's, not a secret
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"

	"dubbo.apache.org/dubbo-go/v3/common"
	"dubbo.apache.org/dubbo-go/v3/common/constant"
	"dubbo.apache.org/dubbo-go/v3/protocol/base"

	"google.golang.org/protobuf/proto"
)

// ConsistentHash implements the load balancer "consistenthashing". Calls with equal arguments go to
// the same instance, and when an instance leaves, only its own calls move. The ring is the one that
// Dubbo uses in Java and Go, so all callers map a key to the same instance.
//
// The zero ConsistentHash is ready to use; its methods may be called concurrently.
type ConsistentHash struct {
	mu    sync.RWMutex
	rings map[string][]*ring // by service, newest first
}

// Limits of the cache. A service has one list for each colour, and shorter lists while an instance
// is unavailable.
const (
	maxRingsPerService = 8
	maxServices        = 1024
)

// Parameters of Dubbo, for a service or a method.
const (
	hashNodesKey        = "hash.nodes"
	hashArgumentsKey    = "hash.arguments"
	defaultVirtualNodes = 160
)

// ring holds the positions of a list of instances on the hash ring. It is immutable.
type ring struct {
	invokers     []base.Invoker
	virtualNodes int
	points       []ringPoint // sorted
}

type ringPoint struct {
	position      uint32
	instanceIndex int32 // index into list
}

// Select implements dubbo-go's loadbalance.LoadBalance.
func (b *ConsistentHash) Select(invokers []base.Invoker, inv base.Invocation) base.Invoker {
	if len(invokers) == 0 {
		return nil
	}
	url, method := invokers[0].GetURL(), inv.ActualMethodName()
	nodes, err := strconv.Atoi(hashParam(url, method, hashNodesKey))
	if err != nil || nodes <= 0 {
		nodes = defaultVirtualNodes
	}
	r := b.ring(url.ServiceKey(), invokers, nodes)
	return r.pick(hashKey(arguments(inv), hashParam(url, method, hashArgumentsKey)))
}

// hashParam returns a parameter of the method, or that of the service if the method has none.
func hashParam(url *common.URL, method, key string) string {
	return url.GetMethodParam(method, key, url.GetParam(key, ""))
}

// arguments returns the arguments of the called method. It unpacks those of a generic call.
func arguments(inv base.Invocation) []any {
	args := inv.Arguments()
	if inv.MethodName() != constant.Generic || len(args) < 3 {
		return args
	}
	switch packed := args[2].(type) {
	case []any:
		return packed
	case nil:
		return nil
	default:
		return []any{packed}
	}
}

// hashKey joins the arguments at the given indices. Without indices it uses the first argument.
func hashKey(args []any, indices string) string {
	if indices == "" {
		indices = "0"
	}
	var key strings.Builder
	for part := range strings.SplitSeq(indices, ",") {
		if i, err := strconv.Atoi(strings.TrimSpace(part)); err == nil && i >= 0 && i < len(args) {
			key.WriteString(argumentText(args[i]))
		}
	}
	return key.String()
}

// argumentText returns the text of an argument. Equal arguments have equal texts in every process.
func argumentText(arg any) string {
	switch v := arg.(type) {
	case string:
		return v
	case proto.Message:
		raw, err := proto.MarshalOptions{Deterministic: true}.Marshal(v)
		if err == nil {
			return string(raw)
		}
	}
	return fmt.Sprint(arg)
}

// ring returns the ring of a list, and builds it at the first use.
func (b *ConsistentHash) ring(service string, invokers []base.Invoker, nodes int) *ring {
	b.mu.RLock()
	known := b.rings[service]
	b.mu.RUnlock()
	if r := findRing(known, invokers, nodes); r != nil {
		return r
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	known, cached := b.rings[service]
	if r := findRing(known, invokers, nodes); r != nil {
		return r
	}
	if b.rings == nil || !cached && len(b.rings) >= maxServices {
		b.rings = map[string][]*ring{}
	}
	r := newRing(slices.Clone(invokers), nodes)
	b.rings[service] = append([]*ring{r}, known[:min(len(known), maxRingsPerService-1)]...)
	return r
}

func findRing(known []*ring, invokers []base.Invoker, nodes int) *ring {
	for _, r := range known {
		if r.virtualNodes == nodes && slices.Equal(r.invokers, invokers) {
			return r
		}
	}
	return nil
}

func newRing(list []base.Invoker, nodes int) *ring {
	r := &ring{invokers: list, virtualNodes: nodes, points: make([]ringPoint, 0, len(list)*nodes)}
	addresses := make([]string, len(list))
	for i, x := range list {
		url := x.GetURL()
		addresses[i] = url.Ip + ":" + url.Port
		for n := range max(1, nodes/4) {
			digest := md5.Sum([]byte(addresses[i] + strconv.Itoa(n))) //nolint:gosec // see the import
			for quarter := range 4 {
				r.points = append(r.points, ringPoint{binary.LittleEndian.Uint32(digest[4*quarter:]), int32(i)})
			}
		}
	}
	slices.SortFunc(r.points, func(a, b ringPoint) int {
		if a.position != b.position {
			return int(int64(a.position) - int64(b.position))
		}
		return strings.Compare(addresses[a.instanceIndex], addresses[b.instanceIndex])
	})
	return r
}

// pick returns the instance at the key's position, or the next one on the ring.
func (r *ring) pick(key string) base.Invoker {
	digest := md5.Sum([]byte(key)) //nolint:gosec // see the import
	at, _ := slices.BinarySearchFunc(r.points, binary.LittleEndian.Uint32(digest[:]), func(p ringPoint, at uint32) int {
		return int(int64(p.position) - int64(at))
	})
	if at == len(r.points) {
		at = 0
	}
	return r.invokers[r.points[at].instanceIndex]
}
