package refusal

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/leakcheck"
)

func TestMain(m *testing.M) { leakcheck.Main(m) }

func TestClasses(t *testing.T) {
	for name, tt := range map[string]struct {
		err   error
		cause Cause
		class Class
	}{
		"rate limit":                {FromAnswer(503, "Tps Flow restricted:tps over limit :5"), Throttled, Temporary},
		"rate limit of a proxy":     {FromAnswer(429, ""), Throttled, Temporary},
		"server starts":             {FromAnswer(0, "Server is starting,please try later."), Busy, Temporary},
		"document is written":       {FromAnswer(400, "requested file is being modified, please try later."), Busy, Temporary},
		"no token":                  {FromAnswer(403, "user not found!"), Unauthenticated, Final},
		"no right in Nacos 2":       {FromAnswer(403, "authorization failed!"), NoRights, Final},
		"no right in Nacos 3":       {FromAnswer(403, "Code: 403, Message: authorization failed!."), NoRights, Final},
		"long metadata":             {FromAnswer(400, "Param check invalid:Param 'Metadata' is illegal"), Invalid, Final},
		"old server":                {FromAnswer(0, "RequestHandler Not Found"), Unsupported, Final},
		"exception":                 {FromAnswer(500, "NullPointerException"), Other, Unknown},
		"false without a reason":    {OfWrite(false, nil), Other, Unknown},
		"wrong password":            {FromLogin(403, "user not found!"), LoginRejected, Final},
		"unknown user":              {FromLogin(500, "caused: User ann not found;"), LoginRejected, Final},
		"wrong password in Nacos 3": {FromLogin(500, "Internal Server Error"), LoginRejected, Final},
		"login behind a proxy":      {FromLogin(502, "Bad Gateway"), LoginIncomplete, Temporary},
		"wrong context path":        {FromLogin(404, "Not Found"), LoginRejected, Final},
		"slow login":                {FromLogin(0, "context deadline exceeded"), LoginIncomplete, Temporary},
		"throttled login":           {FromLogin(429, ""), LoginIncomplete, Temporary},
		"login without database":    {FromLogin(500, "Failed to obtain JDBC Connection"), LoginIncomplete, Temporary},
		"no connection":             {OfWrite(false, errors.New("client not connected")), 0, None},
	} {
		err := fmt.Errorf("request: %w", tt.err)
		if CauseOf(err) != tt.cause || ClassOf(err) != tt.class {
			t.Errorf("%s: got cause %d of class %d, want cause %d of class %d", name, CauseOf(err), ClassOf(err), tt.cause, tt.class)
		}
	}
}

func TestRetry(t *testing.T) {
	throttled := FromAnswer(503, "")
	for name, tt := range map[string]struct {
		err              error
		lasts, deadline  time.Duration
		wantErr          bool
		earliest, latest time.Duration
	}{
		"the limit ends":    {throttled, 3 * time.Second, time.Hour, false, 3 * time.Second, 3*time.Second + Backoff.Max},
		"the limit stays":   {throttled, time.Hour, time.Hour, true, retryTime, retryTime + Backoff.Max},
		"the caller leaves": {throttled, time.Hour, time.Second, true, time.Second, time.Second},
		"final":             {FromAnswer(403, ""), time.Hour, time.Hour, true, 0, 0},
		"unknown":           {ErrUnexplained, time.Hour, time.Hour, true, 0, 0},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithTimeout(t.Context(), tt.deadline)
			defer cancel()
			began := time.Now()
			attempts := 0
			_, err := Retry(ctx, func() (any, error) {
				if attempts++; time.Since(began) < tt.lasts {
					return nil, tt.err
				}
				return nil, nil
			})
			if took := time.Since(began); errors.Is(err, tt.err) != tt.wantErr || took < tt.earliest || took > tt.latest || attempts > 10 {
				t.Errorf("%s: got %v after %v and %d attempts, want the refusal: %t, after %v to %v", name, err, took, attempts, tt.wantErr, tt.earliest, tt.latest)
			}
		})
	}
}
