package wake

import "testing"

func TestNotificationsAreMergedButNotLost(t *testing.T) {
	Signal(nil).Notify() // must not block
	s := NewSignal()
	for range 2 {
		if len(s) != 0 {
			t.Fatal("a notification is pending before Notify")
		}
		s.Notify()
		s.Notify()
		if len(s) != 1 {
			t.Fatalf("got %d pending notifications, want 1", len(s))
		}
		<-s
	}
}
