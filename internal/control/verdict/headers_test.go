package verdict

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestGatesTakeCredentialsFromTheEnvironment(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if got := r.Header.Get("Authorization"); got != "Bearer right-value" {
			http.Error(w, "refused "+got, http.StatusUnauthorized)
			return
		}
		_, _ = w.Write([]byte(`{"status":"success","data":{"resultType":"scalar","result":[1,"1"]}}`))
	}))
	defer server.Close()
	k := &Evaluator{Reports: func(context.Context, string) ([]sdk.Report, error) { return nil, nil }}
	query := &plan.Query{Address: server.URL, Query: "up", Min: new(1.0)}
	for _, g := range []plan.Gate{
		{Name: "url", URL: server.URL},
		{Name: "prometheus", Prometheus: query},
		{Name: "warm-up", WarmUp: &plan.WarmUp{URL: server.URL}},
		{Name: "score", Score: &plan.Score{Floor: 1, Of: []plan.Member{{Name: "up", Prometheus: query}}}},
	} {
		g.HeadersFromEnv = map[string]string{"authorization": "GATE_HEADER"}
		for value, want := range map[string]bool{"Bearer right-value": true, "Bearer wrong-value": false, "": false} {
			t.Setenv("GATE_HEADER", value)
			if got := k.Check(t.Context(), &g, Subject{Services: []string{"order"}}); (got.Verdict == Passes) != want || strings.Contains(got.Text.String(), "-value") {
				t.Errorf("%s with %q: got %+v, want passing=%t without the secret", g.Name, value, got, want)
			}
			if err := CheckVariables([]plan.Gate{g}); (err != nil) != (value == "") {
				t.Errorf("%s with %q: got the error %v", g.Name, value, err)
			}
		}
	}
}
