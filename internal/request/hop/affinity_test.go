package hop

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/bluegreen-go/bluegreen/internal/test/property"
)

var fivePeers = []Peer{{Address: "10.0.0.1:80"}, {Address: "10.0.0.2:80"}, {Address: "10.0.0.3:80"}, {Address: "10.0.0.4:80"}, {Address: "10.0.0.5:80"}}

func TestUserStaysWhileItsPeerLives(t *testing.T) {
	property.Check(t, func(t *rapid.T) {
		var a affinities
		var last Peer
		kind := rapid.SampledFrom([]string{"browser", "key", "key without a cookie jar"}).Draw(t, "kind")
		for i := range 20 {
			u := map[string]User{
				"browser":                  {Visitor: "v", IsNew: i == 0, Key: rapid.SampledFrom([]string{"", "ann", "bob"}).Draw(t, "login")},
				"key":                      {Key: "ann"},
				"key without a cookie jar": {Visitor: fmt.Sprint(i), IsNew: true, Key: "ann"},
			}[kind]
			peers := rapid.Permutation(fivePeers).Draw(t, "order")[:rapid.IntRange(1, 5).Draw(t, "live")]
			got := peers[a.choose(u, peers)]
			if got != last && slices.Contains(peers, last) {
				t.Fatalf("request %d: got %v, want %v", i, got, last)
			}
			a.remember(u, got)
			last = got
		}
	})
}

func TestEntriesAgreeAndSpreadUsers(t *testing.T) {
	var a, b affinities
	counts, reversed := map[Peer]int{}, slices.Clone(fivePeers)
	slices.Reverse(reversed)
	for i := range 5000 {
		u := User{Key: fmt.Sprint(i)}
		peer := fivePeers[a.choose(u, fivePeers)]
		if counts[peer]++; reversed[b.choose(u, reversed)] != peer {
			t.Fatalf("the entries disagree about user %d", i)
		}
	}
	for peer, n := range counts {
		if n < 900 || n > 1100 {
			t.Errorf("%v: got %d of 5000 users, want a fifth", peer, n)
		}
	}
}

func TestClientsWithoutCookiesDisplaceNoVisitor(t *testing.T) {
	var a affinities
	a.remember(User{Visitor: "ann"}, fivePeers[0])
	for i := range 3 * minRememberedUsers {
		a.remember(User{Visitor: fmt.Sprint(i), IsNew: true}, fivePeers[1])
	}
	if n := len(a.newVisitors.current) + len(a.newVisitors.previous); n > 2*minRememberedUsers || a.users.get(hashOf("ann")) == 0 {
		t.Errorf("got %d new visitors, and the users %v", n, a.users)
	}
}
