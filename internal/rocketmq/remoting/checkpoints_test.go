package remoting

import (
	"testing"
	"time"
)

func TestCheckpoints(t *testing.T) {
	const of = `"c":"stock","t":"orders","q":1,"so":10,`
	var p Checkpoints
	for _, step := range []struct {
		name, tag, body string
		want            int64
	}{
		{"five delivered, one confirmed", "ck", `"pt":1000,"it":30000,"bm":2,"d":[0,1,2,5,6]`, 4},
		{"confirmed", "ack", `"pt":1000,"ao":15`, 3},
		{"confirmed together", "bAck", `"pt":1000,"aol":[12,16]`, 1},
		{"delayed for an hour", "ck", `"pt":2000,"it":3600000,"d":[0]`, 2},
		{"its first delivery ends", "ack", `"pt":1000,"ao":10`, 1},
	} {
		if err := p.Add(step.tag, []byte("{"+of+step.body+"}")); err != nil {
			t.Fatal(err)
		}
		if got := p.CountPending(time.Unix(3, 0))["stock"]; got != step.want {
			t.Errorf("%s: %d wait, want %d", step.name, got, step.want)
		}
	}
	due := time.Unix(3602, 0)
	if during, after := p.CountPending(due.Add(reviveGracePeriod)), p.CountPending(due.Add(2*reviveGracePeriod)); len(during) != 1 || len(after) != 0 {
		t.Errorf("%v wait during the grace period and %v after it, want one and none", during, after)
	}
}
