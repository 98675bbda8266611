package outcome

import "sync"

// MarkUser returns the seed with 16 bits of a hash of the user's key in its upper half, so that all
// processes can tell whether many users fail or few. Other seeds look like a new user each.
func MarkUser(seed uint32, salt, key string) uint32 {
	hash := uint32(2166136261) // FNV-1a
	for _, text := range [...]string{salt, key} {
		for i := range len(text) {
			hash = (hash ^ uint32(text[i])) * 16777619
		}
	}
	return UnmarkTester((hash^hash<<16)&testerMask | seed&^testerMask)
}

// UserCount is a lower bound of the bad requests of one user.
type UserCount struct {
	Color     Color
	IsFailure bool // false: rejections and missed business outcomes
	User      uint16
	Count     int64
}

const (
	// maxUsers is the number of users that a process follows for each colour and kind of bad request.
	maxUsers = 16
	// minUserCount is the count from which on a user is reported.
	minUserCount = 2
)

// frequentUsers finds the users with most bad requests in fixed memory. A new user replaces the one with
// the lowest weight and inherits that weight (Space-Saving).
type frequentUsers struct {
	mu    sync.Mutex
	slots [maxUsers]struct {
		user          uint16
		count, weight int64
	}
}

func (f *frequentUsers) count(seed uint32) {
	f.mu.Lock()
	defer f.mu.Unlock()
	user, slot := uint16(seed>>16), &f.slots[0]
	for i := range f.slots {
		if s := &f.slots[i]; slot.user != user && (s.user == user || s.weight < slot.weight) {
			slot = s
		}
	}
	if slot.user != user {
		slot.user, slot.count = user, 0
	}
	slot.count, slot.weight = slot.count+1, slot.weight+1
}

func (f *frequentUsers) appendTo(all []UserCount, color Color, isFailure bool) []UserCount {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, s := range f.slots {
		if s.count >= minUserCount {
			all = append(all, UserCount{color, isFailure, s.user, s.count})
		}
	}
	return all
}
