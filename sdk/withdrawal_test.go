package sdk

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestWorkContextEndsAtTheDeadline(t *testing.T) {
	const limit, never = 30 * time.Second, time.Hour
	for _, tt := range []struct {
		name  string
		color Color
		skew  time.Duration  // of the publisher's clock
		next  func(*Channel) // the revision that arrives after 10 s
		want  time.Duration
	}{
		{"a late copy does not postpone it", Blue, 0, func(*Channel) {}, limit},
		{"local clock behind", Blue, 5 * time.Minute, func(*Channel) {}, limit},
		{"local clock ahead", Blue, -5 * time.Minute, func(*Channel) {}, limit},
		{"the first revision came late", Blue, 0, func(c *Channel) { c.Publish.At = c.Drains.Blue.Deadline }, 10 * time.Second},
		{"the colour returns", Blue, 0, func(c *Channel) { c.Stage.Blue = Consuming }, never},
		{"no deadline", Blue, 0, func(c *Channel) { c.Drains.Blue.Deadline = time.Time{} }, never},
		{"other colour", Green, 0, func(*Channel) {}, never},
		{"no colour", Neutral, 0, func(*Channel) {}, never},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				c, began := &Client{}, time.Now()
				c.workDeadline.renewContext()
				ctx, cancel := context.WithTimeout(c.WorkContext(), never)
				defer cancel()
				ch := &Channel{State: Active, Share: PerColor[int]{0, 1}, Stage: PerColor[Stage]{Registered, Full}}
				ch.Drains.Blue = Drain{Since: began.Add(tt.skew), Deadline: began.Add(tt.skew + limit)}
				c.workDeadline.update(ch, tt.color)
				time.Sleep(10 * time.Second)
				tt.next(ch)
				c.workDeadline.update(ch, tt.color)
				<-ctx.Done()
				if got := time.Since(began); got != tt.want || errors.Is(context.Cause(ctx), ErrWithdrawn) == (tt.want == never) {
					t.Errorf("got %v after %s, want the end after %s", context.Cause(ctx), got, tt.want)
				}
				if c.workDeadline.update(nil, tt.color); c.WorkContext().Err() != nil {
					t.Error("got an ended context after the release, want a new one")
				}
			})
		})
	}
}
