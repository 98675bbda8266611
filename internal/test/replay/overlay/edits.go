package main

import _ "embed"

// addedFile is the name of [addedCode] in Go's sources.
const addedFile = "runtime/replay.go"

//go:embed runtime.go.txt
var addedCode string

// edit replaces a text in a file of Go's sources.
type edit struct {
	reason   string
	file     string
	count    int    // how often the file has the old text
	old, new string // a $ in the new text stands for the old one
}

// edits has all changes to Go. The tests of package replay fail if one of them is left out.
var edits = []edit{
	{
		"each bubble needs a queue and a random generator",
		"runtime/synctest.go", 1, "type synctestBubble struct {", "$ replayState",
	},

	// Random choices follow from the seed.
	{
		"libraries use math/rand",
		"math/rand/rand.go", 1, "runtime_rand runtime.rand", "runtime_rand runtime.seededRand",
	},
	{
		"the product uses math/rand/v2",
		"math/rand/v2/rand.go", 1, "runtime_rand runtime.rand", "runtime_rand runtime.seededRand",
	},
	{
		"select chooses among the ready channels",
		"runtime/select.go", 1, "cheaprandn(uint32(norder + 1))", "uint32(seededRand()) % uint32(norder+1)",
	},
	{
		"timers that are due at the same instant fire in a random order",
		"runtime/time.go", 1, "t.rand = cheaprand()", "",
	},
	{
		"a timer draws its rank when it is created, because select starts timers in the order of their addresses",
		"runtime/time.go", 2, "t.isFake = true", "$; t.rand = uint32(seededRand())",
	},
	{
		"a range over a map starts at a random slot",
		"runtime/rand.go", 1, "func maps_rand() uint64 {", "$ if b := getg().bubble; b != nil { return b.randOfInstant() }",
	},
	{
		"the slot of a key must follow from the history of the map, because hashes depend on addresses",
		"internal/runtime/maps/map.go", 1, "return h >> 7", "return 0",
	},
	{
		"a mutex changes the order of its waiters after a millisecond of real time",
		"runtime/sema.go", 1, "func internal_sync_nanotime() int64 {", "$ if b := getg().bubble; b != nil { return b.now }",
	},
	{
		"each simulated process would report the heap of the whole test, as of its last garbage collection",
		"runtime/metrics.go", 1, "out.scalar = gcController.heapMarked", "$; if getg().bubble != nil { out.scalar = 32 << 20 }",
	},

	// The goroutines of a bubble take turns.
	{
		"the first goroutine waits for its turn",
		"runtime/synctest.go", 1, "runqput(pp, bubble.main, true)", "if !queueForTurn(bubble.main, true) { $ }",
	},
	{
		"a new goroutine waits for its turn",
		"runtime/proc.go", 1, "runqput(pp, newg, true)", "if queueForTurn(newg, true) { return }; $",
	},
	{
		"a woken goroutine waits for its turn",
		"runtime/proc.go", 1, "runqput(mp.p.ptr(), gp, next)\n\twakep()", "if !givesUpTurn(gp) || !queueForTurn(gp, next) { $ }",
	},
	{
		"the reason of a wait must be read before another thread can wake the goroutine",
		"runtime/proc.go", 1, "func park_m(gp *g) {", "$ passes := givesUpTurn(gp)",
	},
	{
		"a goroutine that blocks passes the turn on",
		"runtime/proc.go", 1, "bubble.decActive()\n\t}\n\n\tschedule()", "bubble.decActive()\n\t}\n\tif passes { passTurn(bubble) }\n\tschedule()",
	},
	{
		"a goroutine that ends passes the turn on",
		"runtime/proc.go", 1, "func goexit0(gp *g) {", "$ passTurn(gp.bubble)",
	},
	{
		"a goroutine that calls Gosched passes the turn on",
		"runtime/proc.go", 1, "func gosched_m(gp *g) {", "$ yieldTurn(gp)",
	},
}
