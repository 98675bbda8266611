package hop

import (
	"cmp"
	"hash/fnv"
	"math/rand/v2"
	"sync"
)

// User says whose request it is. Each field may be empty.
type User struct {
	Visitor, Key string
	// IsNew means that Visitor was drawn for this request. Most such IDs never return.
	IsNew bool
}

// minRememberedUsers is the number of recent users whose peer a process knows. It keeps up to twice as many.
const minRememberedUsers = 100_000

// affinities keeps each user with one peer. Rendezvous hashing makes the first choice, so that all entries
// agree. That alone would move some users whenever a peer is added, so the choice is also remembered.
type affinities struct {
	mu                 sync.Mutex
	users, newVisitors recentUsers
}

// choose returns the index of the user's peer. peers must not be empty.
func (a *affinities) choose(u User, peers []Peer) (chosen int) {
	visitor, key := hashOf(u.Visitor), hashOf(u.Key)
	if visitor == 0 && key == 0 {
		return rand.IntN(len(peers))
	}
	a.mu.Lock()
	known := cmp.Or(a.users.get(visitor), a.newVisitors.get(visitor), a.users.get(key)) // a login does not move a visitor
	a.mu.Unlock()
	var best uint64
	for i, peer := range peers {
		address := hashOf(peer.Address)
		if address == known {
			return i
		}
		if score := rand.NewPCG(address, cmp.Or(key, visitor)).Uint64(); score > best {
			chosen, best = i, score
		}
	}
	return chosen
}

// remember records the peer that has taken a request of the user.
func (a *affinities) remember(u User, peer Peer) {
	if u == (User{}) {
		return
	}
	visitors, address := &a.users, hashOf(peer.Address)
	if u.IsNew {
		visitors = &a.newVisitors
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	visitors.put(hashOf(u.Visitor), address)
	key := hashOf(u.Key)
	if u.Visitor != "" && !u.IsNew { // a browser does not move the other clients with its key
		address = cmp.Or(a.users.get(key), address)
	}
	a.users.put(key, address)
}

func (a *affinities) reset() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.users, a.newVisitors = recentUsers{}, recentUsers{}
}

// hashOf returns 0 for "".
func hashOf(text string) uint64 {
	if text == "" {
		return 0
	}
	h := fnv.New64a()
	_, _ = h.Write([]byte(text))
	return h.Sum64()
}

// recentUsers maps the hash of a user to the hash of an address.
type recentUsers struct{ current, previous map[uint64]uint64 }

func (r *recentUsers) get(user uint64) uint64 { return cmp.Or(r.current[user], r.previous[user]) }

func (r *recentUsers) put(user, address uint64) {
	if user == 0 {
		return
	}
	if r.current == nil || len(r.current) >= minRememberedUsers {
		r.current, r.previous = map[uint64]uint64{}, r.current
	}
	r.current[user] = address
}
