package job

import (
	"cmp"
	"slices"
	"sort"
)

// Node is a process to which [Assign] can give shards.
type Node struct {
	ID      string
	Drained bool // gets no shards
}

// Assign returns the ID of the node that runs each of the shards 0 to items-1, or "" if there is no
// node for it. prev contains the previous owners. It may be nil, shorter or longer than items, and
// may name nodes that no longer exist.
//
// The numbers of shards of two nodes differ by at most one, and Assign moves only as many shards as
// this requires. The order of the nodes does not matter. A node that is listed twice counts once,
// and counts as drained if either entry is drained. A node without an ID gets no shards.
//
// Assign is a pure function: every process, in every version, computes the same result. Without
// prev, processes that see slightly different nodes still agree on most shards, and small jobs
// start on different nodes depending on their names.
func Assign(job string, items int, nodes []Node, prev []string) []string {
	owners := make([]string, max(items, 0))
	c := newHashRing(job, len(owners), nodes)
	if len(c.nodes) == 0 {
		return owners
	}
	for i, id := range prev[:min(len(prev), len(owners))] {
		if at, found := c.findNode(id); found && c.tryAssign(at) {
			owners[i] = c.nodes[at].id
		}
	}
	for i := range owners {
		if owners[i] != "" {
			continue
		}
		at := c.searchHash(mixHash(uint64(i))) % len(c.nodes)
		for !c.tryAssign(at) {
			at = (at + 1) % len(c.nodes)
		}
		owners[i] = c.nodes[at].id
	}
	return owners
}

// hashRing contains the nodes that may run shards, sorted by hash. A shard without an owner goes to
// the first node with capacity at or after the shard's own hash. One node more or less therefore
// changes few owners, and a shard need not be compared with every node.
type hashRing struct {
	salt            uint64 // hash of the job's name, so that jobs start on different nodes
	nodes           []ringNode
	shardsPerNode   int // shards that every node gets
	remainderShards int // nodes that may still get one more shard
}

type ringNode struct {
	id         string
	hash       uint64
	isDrained  int // 1 if the node gets no shards
	shardCount int // shards assigned so far
}

func newHashRing(job string, items int, nodes []Node) *hashRing {
	c := &hashRing{nodes: make([]ringNode, len(nodes))}
	c.salt = c.hash(job)
	for i, n := range nodes {
		c.nodes[i] = ringNode{id: n.ID, hash: c.hash(n.ID)}
		if n.Drained || n.ID == "" {
			c.nodes[i].isDrained = 1
		}
	}
	slices.SortFunc(c.nodes, func(a, b ringNode) int { // of duplicates, a drained one comes first and is kept
		return cmp.Or(cmp.Compare(a.hash, b.hash), cmp.Compare(a.id, b.id), b.isDrained-a.isDrained)
	})
	c.nodes = slices.CompactFunc(c.nodes, func(a, b ringNode) bool { return a.id == b.id })
	c.nodes = slices.DeleteFunc(c.nodes, func(p ringNode) bool { return p.isDrained == 1 })
	if n := len(c.nodes); n > 0 {
		c.shardsPerNode, c.remainderShards = items/n, items%n
	}
	return c
}

// searchHash returns the index of the first node at or after a hash. It may be len(nodes).
func (c *hashRing) searchHash(hash uint64) int {
	return sort.Search(len(c.nodes), func(i int) bool { return c.nodes[i].hash >= hash })
}

func (c *hashRing) findNode(id string) (at int, found bool) {
	hash := c.hash(id)
	for at = c.searchHash(hash); at < len(c.nodes) && c.nodes[at].hash == hash; at++ {
		if c.nodes[at].id == id {
			return at, true
		}
	}
	return 0, false
}

// tryAssign assigns one more shard to a node. It returns false if the node has no capacity.
func (c *hashRing) tryAssign(at int) bool {
	p := &c.nodes[at]
	if p.shardCount == c.shardsPerNode && c.remainderShards > 0 {
		c.remainderShards--
	} else if p.shardCount >= c.shardsPerNode {
		return false
	}
	p.shardCount++
	return true
}

// hash returns the FNV-1a hash of id, seeded with the salt and finished by mix. All versions must
// compute the same hashes, so hash and mix must not change.
func (c *hashRing) hash(id string) uint64 {
	h := c.salt
	for i := 0; i < len(id); i++ {
		h = (h ^ uint64(id[i])) * 1099511628211
	}
	return mixHash(h)
}

// mixHash spreads a number over all 64 bits (the finalizer of SplitMix64).
func mixHash(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
