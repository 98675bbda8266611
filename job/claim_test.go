package job

import (
	"testing"
	"time"
)

func TestClaimNext(t *testing.T) {
	due, before, after := time.Unix(100, 0), time.Unix(40, 0), time.Unix(160, 0)
	for _, tt := range []struct {
		name           string
		claim          Claim
		still          time.Duration
		isRepeatedHour bool
		want           move
	}{
		{"never ran", Claim{}, 0, false, start},
		{"owed", Claim{Fire: before}, 0, false, start},
		{"begun", Claim{Fire: due}, 0, true, rest},
		{"begun by a clock that is ahead", Claim{Fire: after}, 0, true, rest},
		{"runs", Claim{Fire: before, Running: true, By: "b"}, deadAfter - 1, true, wait},
		{"its process died in an earlier fire", Claim{Fire: before, Running: true, By: "b"}, deadAfter, false, start},
		{"its process died in this fire", Claim{Fire: due, Running: true, By: "b"}, deadAfter, false, free},
		{"and it is begun again", Claim{Fire: due, Running: true, By: "b"}, deadAfter, true, start},
		{"own run whose end is not written", Claim{Fire: due, Running: true, By: "a"}, 0, true, free},
		{"and the next fire has come", Claim{Fire: before, Running: true, By: "a"}, 0, false, start},
		{"own start of a later fire", Claim{Fire: after, Running: true, By: "a"}, 0, false, free},
		{"a run in a lane does not count", Claim{Fire: before, InLane: after, Lane: "f"}, 0, false, start},
		{"but it is waited for", Claim{Fire: before, InLane: due, Lane: "f", Running: true, By: "b"}, 0, false, wait},
		{"or taken over", Claim{Fire: before, InLane: due, Lane: "f", Running: true, By: "b"}, deadAfter, true, start},
		{"it is for its lane to begin it again", Claim{Fire: due, InLane: due, Lane: "f", Running: true, By: "b"}, deadAfter, true, rest},
	} {
		if got := tt.claim.next(triggerTime{at: due}, "a", tt.still, tt.isRepeatedHour); got != tt.want {
			t.Errorf("%s: move %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestClaimNextInLane(t *testing.T) {
	due, before, after := time.Unix(100, 0), time.Unix(40, 0), time.Unix(160, 0)
	for _, tt := range []struct {
		name           string
		claim          Claim
		still          time.Duration
		isRepeatedHour bool
		want           move
	}{
		{"the schedule does not count", Claim{Fire: after, InLane: before}, 0, false, start},
		{"begun", Claim{Fire: before, InLane: due}, 0, false, rest},
		{"runs by the schedule", Claim{Fire: due, Running: true, By: "b"}, 0, false, wait},
		{"that one died", Claim{Fire: due, Running: true, By: "b"}, deadAfter, false, start},
		{"and is begun again first", Claim{Fire: due, Running: true, By: "b"}, deadAfter, true, wait},
		{"nobody can read it", Claim{Running: true, By: unreadable}, deadAfter, false, wait},
		{"its process died", Claim{InLane: due, Lane: "f", Running: true, By: "b"}, deadAfter, false, free},
		{"and it is begun again", Claim{InLane: due, Lane: "f", Running: true, By: "b"}, deadAfter, true, start},
	} {
		if got := tt.claim.next(triggerTime{due, "f"}, "a", tt.still, tt.isRepeatedHour); got != tt.want {
			t.Errorf("%s: move %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestTokensGrow(t *testing.T) {
	now := time.UnixMilli(5000)
	c := Claim{}.begun(triggerTime{at: now}, Member{ID: "a"}, now)
	if c.Token != 5000 {
		t.Errorf("the first token is %d, want the time, so that it is greater than one that was lost", c.Token)
	}
	if again := c.begun(triggerTime{now, "f"}, Member{ID: "b"}, now.Add(-time.Second)); again.Token != 5001 {
		t.Errorf("by a clock that is behind, the next token is %d", again.Token)
	}
}

func FuzzParseClaim(f *testing.F) {
	text, err := Claim{Token: 3, Running: true, By: "a", Fire: time.Unix(5, 0)}.document("x")
	if err != nil {
		f.Fatal(err)
	}
	f.Add(text)
	f.Add("token: [1]")
	f.Fuzz(func(t *testing.T, text string) {
		c, err := ParseClaim(text)
		if err == nil && text != "" && c.Token < 1 {
			t.Errorf("%q gives %+v", text, c)
		}
	})
}
