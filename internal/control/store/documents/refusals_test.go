package documents

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/nacos/refusal"
)

func TestFirstRequestIsRepeatedUnlessItsRefusalIsFinal(t *testing.T) {
	for refused, isRepeated := range map[*refusal.Error]bool{
		refusal.FromAnswer(503, "Tps Flow restricted"): true,
		refusal.FromLogin(0, "timeout"):                true,
		refusal.FromAnswer(500, "exception"):           true,
		refusal.FromLogin(403, "wrong password"):       false,
	} {
		synctest.Test(t, func(t *testing.T) {
			c, _ := newClient(&fakeBackend{text: "a", outageErr: refused, availableAt: time.Now().Add(20 * time.Second)})
			if _, err := c.Load(t.Context(), "x"); (err == nil) != isRepeated {
				t.Errorf("%v: got %v, want a repeated request: %t", refused, err, isRepeated)
			}
		})
	}
}
