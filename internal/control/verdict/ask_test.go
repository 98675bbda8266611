package verdict

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/control/plan"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// serveFakePrometheus is a server that answers the queries of the test.
func serveFakePrometheus(w http.ResponseWriter, req *http.Request) {
	_ = req.ParseForm()
	vector := func(values ...string) {
		var all []string
		for _, v := range values {
			all = append(all, fmt.Sprintf(`{"metric":{},"value":[1,%q]}`, v))
		}
		_, _ = fmt.Fprintf(w, `{"status":"success","data":{"resultType":"vector","result":[%s]}}`, strings.Join(all, ","))
	}
	switch req.Form.Get("query") {
	case "blue/green":
		vector("0.5", "2")
	case "errors blue":
		vector("0.03")
	case "errors green":
		vector("0.01")
	case "count blue":
		vector("40", "60")
	case "count green":
		vector("99")
	case "scalar":
		_, _ = fmt.Fprint(w, `{"status":"success","data":{"resultType":"scalar","result":[1,"3"]}}`)
	case "partial":
		_, _ = fmt.Fprint(w, `{"status":"success","warnings":["store s3 is unavailable"],"data":{"resultType":"scalar","result":[1,"0"]}}`)
	case "nan":
		vector("NaN")
	case "none blue", "none green":
		vector()
	case "matrix":
		_, _ = fmt.Fprint(w, `{"status":"success","data":{"resultType":"matrix","result":[]}}`)
	case "slow":
		<-req.Context().Done()
	case "broken":
		http.Error(w, "overloaded", http.StatusServiceUnavailable)
	default:
		w.WriteHeader(http.StatusBadRequest)
		_, _ = fmt.Fprint(w, `{"status":"error","errorType":"bad_data","error":"parse error"}`)
	}
}

func startTestServer(t *testing.T) string {
	t.Helper()
	srv := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, req *http.Request) {
		switch req.URL.Path {
		case "/good", "/h1/order/blue":
		case "/slow":
			<-req.Context().Done()
		case "/api/v1/query":
			serveFakePrometheus(w, req)
		default:
			http.Error(w, "too many errors", http.StatusServiceUnavailable)
		}
	}))
	t.Cleanup(func() {
		http.DefaultClient.CloseIdleConnections()
		srv.Close()
	})
	return srv.URL
}

func TestEachKindOfGateGivesItsVerdict(t *testing.T) {
	url := startTestServer(t)
	query := func(text string, lo, hi *float64) plan.Gate {
		return plan.Gate{Prometheus: &plan.Query{Address: url, Query: text, Min: lo, Max: hi}}
	}
	compare := func(text string, c plan.Comparison) plan.Gate {
		return plan.Gate{Prometheus: &plan.Query{Address: url, Query: text, Compare: &c}}
	}
	samples := func(least float64) plan.Gate {
		g := query("scalar", nil, new(5.0))
		g.Prometheus.Compare, g.Prometheus.Query = &plan.Comparison{Ratio: new(5.0)}, "errors {{color}}"
		g.Prometheus.Samples, g.Prometheus.MinSamples = "count {{color}}", least
		return g
	}
	warm := func(url, command string) plan.Gate {
		return plan.Gate{WarmUp: &plan.WarmUp{URL: url, Command: command}}
	}
	score := plan.Gate{Score: &plan.Score{Floor: 0.5, Of: []plan.Member{{Name: "a", URL: url + "/good"}, {Name: "b", Command: "exit 1"}}}}
	for _, tt := range []struct {
		name string
		gate plan.Gate
		want Verdict
		text string
	}{
		{"url", plan.Gate{URL: url + "/good"}, Passes, "200 OK"},
		{"url that says no", plan.Gate{URL: url + "/bad"}, Fails, "503 Service Unavailable too many errors"},
		{"url that says nothing", plan.Gate{URL: url + "/slow"}, NoAnswer, "deadline exceeded"},
		{"nobody there", plan.Gate{URL: "http://127.0.0.1:1/"}, NoAnswer, "refused"},
		{"command", plan.Gate{Command: `test "$BLUE_GREEN_COLOR $BLUE_GREEN_STEP $BLUE_GREEN_RELEASE_STAGE" = "blue share production"`}, Passes, ""},
		{"command that fails", plan.Gate{Command: "echo bad; exit 3"}, Fails, "exit status 3: bad"},
		{"command without end", plan.Gate{Command: "exec sleep 60"}, NoAnswer, "deadline exceeded"},
		{"all within", query("{{color}}/{{other}}", nil, new(2.0)), Passes, "0.5 2"},
		{"one above", query("{{color}}/{{other}}", nil, new(1.0)), Fails, "2 is above 1"},
		{"one below", query("{{color}}/{{other}}", new(1.0), nil), Fails, "0.5 is below 1"},
		{"scalar", query("scalar", new(2.0), nil), Passes, "3"},
		{"not a number", query("nan", new(1.0), nil), NoData, "no result"},
		{"partial data", query("partial", nil, new(1.0)), NoData, "store s3 is unavailable"},
		{"no result", query("none {{color}}", new(1.0), nil), NoData, "no result"},
		{"over time", query("matrix", new(1.0), nil), Fails, "a scalar or an instant vector"},
		{"bad query", query("!", new(1.0), nil), Fails, "parse error"},
		{"slow server", query("slow", new(1.0), nil), NoAnswer, "deadline exceeded"},
		{"broken server", query("broken", new(1.0), nil), NoAnswer, "503"},
		{"no server", plan.Gate{Prometheus: &plan.Query{Address: "http://127.0.0.1:1", Query: "x", Max: new(1.0)}}, NoAnswer, "refused"},
		{"compared", compare("errors {{color}}", plan.Comparison{Ratio: new(2.0)}), Fails, "0.03, compared with 0.01"},
		{"compared, near enough", compare("errors {{color}}", plan.Comparison{Ratio: new(2.0), Difference: new(0.05)}), Passes, ""},
		{"compared, nothing there", compare("none {{color}}", plan.Comparison{Ratio: new(2.0)}), NoData, ""},
		{"compared, too many", compare("{{color}}/{{other}}", plan.Comparison{Ratio: new(2.0)}), Fails, ""},
		{"enough observations", samples(99), Passes, "0.03, compared with 0.01"},
		{"too few of green", samples(100), NoData, "green: only 99 of the required 100 samples"},
		{"too few of blue", samples(101), NoData, "blue: only 100 of the required 101 samples"},
		{"warm", warm(url+"/{{host}}/{{service}}/{{color}}", "true"), Passes, "warm"},
		{"cold process", warm(url+"/{{host}}/{{service}}/cold", ""), NoData, "503"},
		{"cold command", warm(url+"/good", "false"), NoData, "exit status 1"},
		{"score", score, Passes, "scores 0.50"},
		{"nothing", plan.Gate{Name: "n"}, Fails, "has no condition"},
	} {
		asker := &Evaluator{Reports: func(context.Context, string) ([]sdk.Report, error) {
			return []sdk.Report{{Identity: sdk.Identity{Service: "order", Color: sdk.Blue, Host: "h1"}}, {Identity: sdk.Identity{Service: "order", Color: sdk.Green, Host: "h2"}}}, nil
		}}
		limit := time.Minute
		if strings.Contains(tt.text, "deadline") {
			limit = 300 * time.Millisecond
		}
		ctx, cancel := context.WithTimeout(t.Context(), limit)
		got := asker.Check(ctx, &tt.gate, Subject{Channel: "c", Stage: "production", Services: []string{"order"}, Color: sdk.Blue, Step: "share"})
		cancel()
		if got.Verdict != tt.want || !strings.Contains(got.Text.String(), tt.text) {
			t.Errorf("%s: %v, %q; want %v, %q", tt.name, got.Verdict, got.Text, tt.want, tt.text)
		}
	}
}

func TestUnreadableReportsGiveNoAnswer(t *testing.T) {
	asker := &Evaluator{Reports: func(context.Context, string) ([]sdk.Report, error) { return nil, errors.New("no answer") }}
	for name, g := range map[string]plan.Gate{
		"headroom": {Headroom: &plan.Headroom{}}, "logs": {ErrorLogs: &plan.ErrorLogs{Max: new(1.0)}}, "warm-up": {WarmUp: &plan.WarmUp{Uptime: time.Second}},
	} {
		if got := asker.Check(t.Context(), &g, Subject{Takeover: &Takeover{}}); got.Verdict != NoAnswer {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
