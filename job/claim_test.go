package job

import (
	"testing"
	"time"
)

func TestClaimNextAction(t *testing.T) {
	due, before, after := time.Unix(100, 0), time.Unix(40, 0), time.Unix(160, 0)
	for _, tt := range []struct {
		name           string
		claim          Claim
		still          time.Duration
		isRepeatedHour bool
		want           claimAction
	}{
		{"never ran", Claim{}, 0, false, startRun},
		{"owed", Claim{Fire: before}, 0, false, startRun},
		{"begun", Claim{Fire: due}, 0, true, doNothing},
		{"begun by a clock that is ahead", Claim{Fire: after}, 0, true, doNothing},
		{"runs", Claim{Fire: before, Running: true, By: "b"}, claimExpiry - 1, true, waitForOwner},
		{"its process died in an earlier fire", Claim{Fire: before, Running: true, By: "b"}, claimExpiry, false, startRun},
		{"its process died in this fire", Claim{Fire: due, Running: true, By: "b"}, claimExpiry, false, releaseDeadClaim},
		{"and it is begun again", Claim{Fire: due, Running: true, By: "b"}, claimExpiry, true, startRun},
		{"own run whose end is not written", Claim{Fire: due, Running: true, By: "a"}, 0, true, releaseDeadClaim},
		{"and the next fire has come", Claim{Fire: before, Running: true, By: "a"}, 0, false, startRun},
		{"own start of a later fire", Claim{Fire: after, Running: true, By: "a"}, 0, false, releaseDeadClaim},
		{"a run in a lane does not count", Claim{Fire: before, InLane: after, Lane: "f"}, 0, false, startRun},
		{"but it is waited for", Claim{Fire: before, InLane: due, Lane: "f", Running: true, By: "b"}, 0, false, waitForOwner},
		{"or taken over", Claim{Fire: before, InLane: due, Lane: "f", Running: true, By: "b"}, claimExpiry, true, startRun},
		{"it is for its lane to begin it again", Claim{Fire: due, InLane: due, Lane: "f", Running: true, By: "b"}, claimExpiry, true, doNothing},
	} {
		if got := tt.claim.nextAction(triggerTime{at: due}, "a", tt.still, tt.isRepeatedHour); got != tt.want {
			t.Errorf("%s: move %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestClaimNextActionInLane(t *testing.T) {
	due, before, after := time.Unix(100, 0), time.Unix(40, 0), time.Unix(160, 0)
	for _, tt := range []struct {
		name           string
		claim          Claim
		still          time.Duration
		isRepeatedHour bool
		want           claimAction
	}{
		{"the schedule does not count", Claim{Fire: after, InLane: before}, 0, false, startRun},
		{"begun", Claim{Fire: before, InLane: due}, 0, false, doNothing},
		{"runs by the schedule", Claim{Fire: due, Running: true, By: "b"}, 0, false, waitForOwner},
		{"that one died", Claim{Fire: due, Running: true, By: "b"}, claimExpiry, false, startRun},
		{"and is begun again first", Claim{Fire: due, Running: true, By: "b"}, claimExpiry, true, waitForOwner},
		{"nobody can read it", Claim{Running: true, By: unknownOwner}, claimExpiry, false, waitForOwner},
		{"its process died", Claim{InLane: due, Lane: "f", Running: true, By: "b"}, claimExpiry, false, releaseDeadClaim},
		{"and it is begun again", Claim{InLane: due, Lane: "f", Running: true, By: "b"}, claimExpiry, true, startRun},
	} {
		if got := tt.claim.nextAction(triggerTime{due, "f"}, "a", tt.still, tt.isRepeatedHour); got != tt.want {
			t.Errorf("%s: move %d, want %d", tt.name, got, tt.want)
		}
	}
}

func TestTokensGrow(t *testing.T) {
	now := time.UnixMilli(5000)
	c := Claim{}.withStart(triggerTime{at: now}, Member{ID: "a"}, now)
	if c.Token != 5000 {
		t.Errorf("the first token is %d, want the time, so that it is greater than one that was lost", c.Token)
	}
	if again := c.withStart(triggerTime{now, "f"}, Member{ID: "b"}, now.Add(-time.Second)); again.Token != 5001 {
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
		c, err := parseClaim(text)
		if err == nil && text != "" && c.Token < 1 {
			t.Errorf("%q gives %+v", text, c)
		}
	})
}
