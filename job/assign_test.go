package job

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
	"github.com/bluegreen-go/bluegreen/internal/test/soak"
)

// assignInput contains the arguments of Assign.
type assignInput struct {
	shards         int
	nodes          []Node
	previousOwners []string
}

func (s assignInput) assign() []string { return Assign("a", s.shards, s.nodes, s.previousOwners) }

// eligibleNodeIDs returns the IDs of the nodes that may run shards, without duplicates.
func (s assignInput) eligibleNodeIDs() (ids []string) {
	drained := map[string]bool{"": true}
	for _, n := range s.nodes {
		drained[n.ID] = drained[n.ID] || n.Drained
	}
	for id, out := range drained {
		if !out {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// minMoves returns the minimum number of shards that must change their owner, including those without
// an owner. The nodes that had the most shards get the largest quotas.
func (s assignInput) minMoves() int {
	ids, had := s.eligibleNodeIDs(), map[string]int{}
	for _, id := range s.previousOwners[:min(len(s.previousOwners), s.shards)] {
		had[id]++
	}
	slices.SortFunc(ids, func(a, b string) int { return had[b] - had[a] })
	stay := 0
	for i, id := range ids {
		quota := (s.shards + len(ids) - 1 - i) / len(ids)
		stay += min(had[id], quota)
	}
	return s.shards - stay
}

// countMoves returns the number of shards that are not on their previous owner.
func (s assignInput) countMoves(owners []string) (n int) {
	for i, id := range owners {
		if i >= len(s.previousOwners) || s.previousOwners[i] != id {
			n++
		}
	}
	return n
}

// imbalance returns the greatest difference between the numbers of shards of two eligible nodes.
func (s assignInput) imbalance(owners []string) int {
	counts := map[string]int{}
	for _, id := range owners {
		counts[id]++
	}
	most, fewest := 0, len(owners)
	for _, id := range s.eligibleNodeIDs() {
		most, fewest = max(most, counts[id]), min(fewest, counts[id])
	}
	return most - fewest
}

// findFault returns the fault in a result of Assign, or "" if it is correct.
func (s assignInput) findFault(owners []string) string {
	ids := s.eligibleNodeIDs()
	if len(owners) != s.shards {
		return fmt.Sprintf("%d owners for %d items", len(owners), s.shards)
	}
	for i, id := range owners {
		if len(ids) == 0 && id != "" || len(ids) > 0 && !slices.Contains(ids, id) {
			return fmt.Sprintf("item %d is given to %q, allowed are %q", i, id, ids)
		}
	}
	if len(ids) > 0 && (s.imbalance(owners) > 1 || s.countMoves(owners) != s.minMoves()) {
		return fmt.Sprintf("two nodes differ by %d items, %d moved, want %d", s.imbalance(owners), s.countMoves(owners), s.minMoves())
	}
	return ""
}

func genAssignInput() *rapid.Generator[assignInput] {
	id := rapid.SampledFrom(strings.Split(",a,b,c,d,e,f,g,h,i,j,k,l", ","))
	return rapid.Custom(func(t *rapid.T) assignInput {
		return assignInput{
			shards: rapid.IntRange(0, 60).Draw(t, "items"),
			nodes: rapid.SliceOfN(rapid.Custom(func(t *rapid.T) Node {
				return Node{ID: id.Draw(t, "id"), Drained: rapid.IntRange(0, 3).Draw(t, "drained") == 3}
			}), 0, 16).Draw(t, "nodes"),
			previousOwners: rapid.SliceOfN(id, -1, 80).Draw(t, "prev"),
		}
	})
}

func TestAssignProperties(t *testing.T) {
	check := func(t *rapid.T, s assignInput) []string {
		t.Helper()
		owners := s.assign()
		if wrong := s.findFault(owners); wrong != "" {
			t.Fatalf("%+v: %s: %q", s, wrong, owners)
		}
		return owners
	}
	same := func(t *rapid.T, got, want []string) {
		t.Helper()
		if !slices.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
	properties := map[string]func(*rapid.T, assignInput){
		"allowed, balanced, moves the least": func(t *rapid.T, s assignInput) { check(t, s) },
		"the order of nodes does not matter": func(t *rapid.T, s assignInput) {
			nodes, prev := slices.Clone(s.nodes), slices.Clone(s.previousOwners)
			same(t, Assign("a", s.shards, rapid.Permutation(nodes).Draw(t, "order"), prev), s.assign())
			if !slices.Equal(s.nodes, nodes) || !slices.Equal(s.previousOwners, prev) {
				t.Fatalf("the arguments were changed: %+v", s)
			}
		},
		"doubled nodes count once": func(t *rapid.T, s assignInput) {
			once := s
			once.nodes = nil
			for _, id := range s.eligibleNodeIDs() {
				once.nodes = append(once.nodes, Node{ID: id})
			}
			same(t, s.assign(), once.assign())
		},
		"what was assigned stays": func(t *rapid.T, s assignInput) {
			s.previousOwners = s.assign()
			same(t, s.assign(), s.previousOwners)
		},
		"prev is lost":       func(t *rapid.T, s assignInput) { check(t, assignInput{shards: s.shards, nodes: s.nodes}) },
		"less than no items": func(t *rapid.T, s assignInput) { same(t, Assign("a", -s.shards, s.nodes, s.previousOwners), nil) },
		"nobody is eligible": func(t *rapid.T, s assignInput) {
			for i := range s.nodes {
				s.nodes[i].Drained = true
			}
			same(t, s.assign(), make([]string, s.shards))
		},
		"drained and undrained": func(t *rapid.T, s assignInput) {
			s.previousOwners = check(t, s)
			full := s.nodes
			s.nodes = slices.Clone(full)
			for i := range s.nodes {
				s.nodes[i].Drained = full[i].Drained || rapid.Bool().Draw(t, "drain")
			}
			s.previousOwners = check(t, s)
			s.nodes = full
			check(t, s)
		},
	}
	for name, holds := range properties {
		t.Run(name, func(t *testing.T) {
			property.Check(t, func(t *rapid.T) { holds(t, genAssignInput().Draw(t, "spread")) })
		})
	}
}

// TestAssignWhileNodesChange changes the input step by step: nodes join, leave, are drained and undrained,
// and the number of shards changes. Each result is the prev of the next step.
func TestAssignWhileNodesChange(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 2))
	for history := range soak.Pick(1000, 20_000) {
		s := assignInput{shards: r.IntN(50)}
		for step := range 6 {
			if r.IntN(4) == 0 {
				s.shards = r.IntN(50)
			}
			s.nodes = slices.DeleteFunc(s.nodes, func(Node) bool { return r.IntN(6) == 0 })
			for i := range s.nodes {
				s.nodes[i].Drained = s.nodes[i].Drained != (r.IntN(4) == 0)
			}
			for range r.IntN(5) {
				s.nodes = append(s.nodes, Node{ID: strconv.Itoa(r.IntN(20))})
			}
			owners := s.assign()
			if wrong := s.findFault(owners); wrong != "" {
				t.Fatalf("history %d, step %d: %+v: %s: %q", history, step, s, wrong, owners)
			}
			s.previousOwners = owners
			if again := s.assign(); !slices.Equal(again, owners) {
				t.Fatalf("history %d, step %d: %+v became %q", history, step, s, again)
			}
		}
	}
}

// TestAssignExhaustivelyForSmallInputs tests every prev of up to 4 shards (5 in the long form) on up to 4 nodes. It
// determines the minimum number of moves by trying all balanced assignments.
func TestAssignExhaustivelyForSmallInputs(t *testing.T) {
	for items := range soak.Pick(5, 6) {
		for n := 1; n <= 4; n++ {
			s := assignInput{shards: items, nodes: []Node{{ID: "drained", Drained: true}}}
			for _, id := range []string{"a", "b", "c", "d"}[:n] {
				s.nodes = append(s.nodes, Node{ID: id})
			}
			balanced := slices.DeleteFunc(allAssignments(items, s.eligibleNodeIDs()), func(p []string) bool { return s.imbalance(p) > 1 })
			for _, s.previousOwners = range allAssignments(items, append(s.eligibleNodeIDs(), "drained", "gone")) {
				least := items
				for _, plan := range balanced {
					least = min(least, s.countMoves(plan))
				}
				owners := s.assign()
				if wrong := s.findFault(owners); wrong != "" || s.countMoves(owners) != least {
					t.Fatalf("%+v: %d moves, want %d; %s: %q", s, s.countMoves(owners), least, wrong, owners)
				}
			}
		}
	}
}

// allAssignments returns all ways to assign items to ids.
func allAssignments(items int, ids []string) [][]string {
	all := [][]string{nil}
	for range items {
		var longer [][]string
		for _, p := range all {
			for _, id := range ids {
				longer = append(longer, append(slices.Clone(p), id))
			}
		}
		all = longer
	}
	return all
}

// TestAssignGolden compares the results with a file, because processes of different versions must
// compute the same ones. A change here breaks running services. UPDATE_GOLDEN=1 writes the file.
func TestAssignGolden(t *testing.T) {
	var b strings.Builder
	var prev []string
	for _, s := range []assignInput{
		{shards: 1, nodes: newNodes("n", 3)},
		{shards: 2, nodes: newNodes("n", 3)},
		{shards: 12, nodes: newNodes("n", 1)},
		{shards: 12, nodes: newNodes("n", 5)},
		{shards: 12, nodes: append(newNodes("n", 5), Node{ID: "n1", Drained: true}, Node{ID: "n4", Drained: true})},
		{shards: 20, nodes: newNodes("n", 7)},
		{shards: 20, nodes: newNodes("größe/", 3)},
	} {
		prev = Assign("a", s.shards, s.nodes, prev)
		fmt.Fprintf(&b, "%d items, %v\n  anew:  %s\n  after: %s\n", s.shards, s.nodes,
			strings.Join(s.assign(), " "), strings.Join(prev, " "))
	}
	path := filepath.Join("testdata", "assign.golden")
	if os.Getenv("UPDATE_GOLDEN") != "" {
		if err := os.WriteFile(path, []byte(b.String()), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	want, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	if b.String() != string(want) {
		t.Errorf("got\n%s\nwant\n%s", b.String(), want)
	}
}

func newNodes(prefix string, n int) []Node {
	nodes := make([]Node, n)
	for i := range nodes {
		nodes[i].ID = prefix + strconv.Itoa(i)
	}
	return nodes
}

// TestAssignSpreadsJobsOverNodes checks that the first shards of many jobs are spread over the nodes.
func TestAssignSpreadsJobsOverNodes(t *testing.T) {
	const jobs, nodes = 2000, 10
	first := map[string]int{}
	for job := range jobs {
		first[Assign(strconv.Itoa(job), 1, newNodes("n", nodes), nil)[0]]++
	}
	for _, n := range newNodes("n", nodes) {
		if got := first[n.ID]; got < 150 || got > 250 {
			t.Errorf("%s has the first item of %d jobs, want about %d", n.ID, got, jobs/nodes)
		}
	}
}

// TestAssignWithIncompleteMemberLists covers processes that start a job at the same time while each of them misses
// another node. They must still agree on most shards.
func TestAssignWithIncompleteMemberLists(t *testing.T) {
	const items, nodes = 1000, 20
	all, differ := assignInput{shards: items, nodes: newNodes("n", nodes)}, 0
	all.previousOwners = all.assign()
	for missing := range nodes {
		differ += all.countMoves(Assign("a", items, slices.Delete(slices.Clone(all.nodes), missing, missing+1), nil))
	}
	if share := float64(differ) / (items * nodes); share > 0.35 {
		t.Errorf("two views that differ by one of %d nodes disagree about %.0f %% of the items", nodes, 100*share)
	}
}

// assignByRendezvousHash assigns each shard to the node with the greatest combined hash.
func assignByRendezvousHash(items int, nodes []Node, _ []string) []string {
	var c hashRing
	hashes, owners := make([]uint64, len(nodes)), make([]string, items)
	for i, n := range nodes {
		hashes[i] = c.hash(n.ID)
	}
	for i := range owners {
		best, greatest, item := 0, uint64(0), mixHash(uint64(i))
		for j, hash := range hashes {
			if h := mixHash(hash ^ item); h >= greatest {
				best, greatest = j, h
			}
		}
		owners[i] = nodes[best].ID
	}
	return owners
}

func TestAssignAllocations(t *testing.T) {
	nodes := newNodes("10.0.0.1@", 1000)
	prev := Assign("a", 10_000, nodes[500:], nil)
	if got := testing.AllocsPerRun(5, func() { Assign("a", 10_000, nodes, prev) }); got > 3 {
		t.Errorf("%.0f allocations, want at most 3", got)
	}
}

// BenchmarkAssign assigns 10,000 shards to 1,000 nodes. It also reports how many times longer
// rendezvous hashing takes.
func BenchmarkAssign(b *testing.B) {
	const items = 10_000
	nodes := newNodes("10.0.0.1@", 1000)
	for b.Loop() {
		Assign("a", items, nodes, nil)
	}
	ours := b.Elapsed() / time.Duration(b.N)
	start := time.Now()
	assignByRendezvousHash(items, nodes, nil)
	b.ReportMetric(float64(time.Since(start))/float64(ours), "rendezvous/op")
}

// assignInBlocks assigns blocks of equal size to the nodes, sorted by descending ID, and distributes the
// rest from the first node on. This is the default strategy of ElasticJob.
func assignInBlocks(items int, nodes []Node, _ []string) []string {
	ids := assignInput{nodes: nodes}.eligibleNodeIDs()
	slices.Reverse(ids)
	var owners []string
	for _, id := range ids {
		owners = append(owners, slices.Repeat([]string{id}, items/len(ids))...)
	}
	return append(owners, ids[:items%len(ids)]...)
}

// TestAssignAgainstOtherStrategies drains half of the nodes and compares three strategies. The long form prints
// the table of the documentation with -v.
func TestAssignAgainstOtherStrategies(t *testing.T) {
	known := assignInBlocks(8, []Node{{ID: "1@-@7"}, {ID: "9@-@7"}, {ID: "10@-@7"}}, nil)
	if got, want := strings.ReplaceAll(strings.Join(known, " "), "@-@7", ""), "9 9 1 1 10 10 9 1"; got != want {
		t.Fatalf("average allocation is %s, of ElasticJob 3.0.4 it is %s", got, want)
	}
	cases := soak.Pick(500, 4000)
	ours := func(items int, nodes []Node, prev []string) []string { return Assign("a", items, nodes, prev) }
	var moved, greatest, sum [3]int
	r, total, least := rand.New(rand.NewPCG(3, 4)), 0, 0
	for range cases {
		items, all := 1+r.IntN(60), make([]Node, 2*(1+r.IntN(6)))
		for i, last := range r.Perm(256)[:len(all)] {
			all[i].ID = fmt.Sprintf("10.0.0.%d@-@%d", last, r.IntN(30_000))
		}
		total += items
		for i, assign := range []func(int, []Node, []string) []string{assignInBlocks, assignByRendezvousHash, ours} {
			s := assignInput{shards: items, nodes: all[len(all)/2:], previousOwners: assign(items, all, nil)}
			owners := assign(items, s.nodes, s.previousOwners)
			difference := s.imbalance(owners)
			moved[i] += s.countMoves(owners)
			greatest[i] = max(greatest[i], difference)
			sum[i] += difference
			if i == 2 {
				least += s.minMoves()
			}
		}
	}
	var table strings.Builder
	for i, name := range []string{"average allocation (ElasticJob)", "rendezvous hash", "`job.Assign`"} {
		fmt.Fprintf(&table, "| %s | %d | %.0f %% | %d | %.1f |\n", name, moved[i],
			100*float64(moved[i])/float64(total), greatest[i], float64(sum[i])/float64(cases))
	}
	t.Logf("%d cases, %d items\n| | items moved | of all | greatest difference | on average |\n|---|---|---|---|---|\n%s", cases, total, &table)
	if moved[2] != least || greatest[2] > 1 {
		t.Errorf("Assign moved %d items, want %d; two nodes differ by %d, want at most 1", moved[2], least, greatest[2])
	}
}
