package preview

import (
	"fmt"
	"strings"
	"testing"
)

func TestPreviewNamesCallsWithoutARequest(t *testing.T) {
	var e Estate
	e.LostContexts = map[string][]string{}
	for i := range 12 {
		e.LostContexts[fmt.Sprint("gateway", i)] = []string{"order"}
	}
	f, err := lookAt(mustParsePlan(t, shopPlan), e)
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"service gateway0 makes calls without the context of a request (order)", "2 more services"} {
		if got := fmt.Sprint(f.Risks); !strings.Contains(got, want) {
			t.Errorf("got %s, want %q", got, want)
		}
	}
}
