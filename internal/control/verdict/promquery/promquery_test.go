package promquery

import (
	"net/http"
	"testing"

	"github.com/prometheus/common/model"
)

const vectorAnswer = `{"status":"success","infos":["a hint"],"data":{"resultType":"vector","result":[{"metric":{"a":"b"},"value":[1,"3"]}]}}`

func TestQueryFallsBackToGet(t *testing.T) {
	const query = `sum(x{a="b&c"})`
	var methods string
	c, err := New("http://prometheus.example/tenant/?org=7", func(r *http.Request) (int, []byte, error) {
		if methods += r.Method + " "; r.URL.Path != "/tenant/api/v1/query" || r.FormValue("query") != query || r.FormValue("org") != "7" {
			t.Errorf("got %s %s with the query %q", r.Method, r.URL, r.FormValue("query"))
		}
		if r.Form = nil; r.Method == http.MethodPost {
			return http.StatusMethodNotAllowed, nil, nil
		}
		return http.StatusOK, []byte(vectorAnswer), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	got, err := c.Query(t.Context(), query)
	if vector, _ := got.Value.(model.Vector); err != nil || methods != "POST GET " || len(vector) != 1 || vector[0].Value != 3 {
		t.Errorf("got %v, %v after %s, want the value 3 after POST and GET", got, err, methods)
	}
}

func FuzzParseAnswer(f *testing.F) {
	for _, seed := range []string{vectorAnswer, `{"data":{"resultType":"vector","result":[null]}}`, `{"status":"error"}`, "<html>", "{}"} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, body []byte) {
		got, _ := parseAnswer(http.StatusOK, body)
		vector, _ := got.Value.(model.Vector)
		for _, sample := range vector {
			if sample == nil {
				t.Errorf("%q gives a nil sample", body)
			}
		}
		if _, err := parseAnswer(http.StatusBadGateway, body); err == nil {
			t.Errorf("%q with status 502 is a result", body)
		}
	})
}
