package refusal

import (
	"context"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/internal/wait/backoff"
	"github.com/bluegreen-go/bluegreen/internal/wait/pause"
)

// retryTime is how long [Retry] repeats a request. After that, the loop of the caller takes over, and
// logs the cause.
const retryTime = 10 * time.Second

// Backoff spaces the attempts of a refused request. Nacos counts requests per second, so longer delays gain little.
var Backoff = backoff.Policy{First: 250 * time.Millisecond, Max: 4 * time.Second, Jitter: true}

// Retry repeats a request after temporary refusals, for [retryTime] or until ctx ends. It returns the
// last result. It returns an unknown refusal at once, because the caller may have to check its effect first.
func Retry[T any](ctx context.Context, request func() (T, error)) (T, error) {
	began := time.Now()
	for delays := Backoff.Start(); ; {
		result, err := request()
		if ClassOf(err) != Temporary || time.Since(began) >= retryTime {
			return result, err
		}
		if !pause.For(ctx, delays.Next()) {
			return result, message.Because.NewError(err, context.Cause(ctx))
		}
	}
}

// LoginGracePeriod is how long a process repeats a rejected login before it takes the password for wrong. Nacos
// reads its users 5 s after its start and then every 15 s, and rejects a user that it has not read yet.
const LoginGracePeriod = 20 * time.Second
