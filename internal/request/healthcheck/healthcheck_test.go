package healthcheck

import (
	"fmt"
	"net/http/httptest"
	"strings"
	"testing"
)

func TestMatches(t *testing.T) {
	l, err := parse(" /ping,OPTIONS /, agent: Zabbix,/状态,")
	if err != nil {
		t.Fatal(err)
	}
	for request, want := range map[string]bool{
		"GET /ping?n=1 curl": true, "POST /ping curl": true, "GET /ping/pong curl": false, "OPTIONS / curl": true, "GET / curl": false,
		"POST /a Zabbix/7": true, "GET /状态 curl": true, "GET /healthz curl": true, "GET / kube-probe/1": true, "POST /a Prometheus/3": false,
	} {
		words := strings.Fields(request)
		r := httptest.NewRequest(words[0], words[1], nil)
		if r.Header.Set("User-Agent", words[2]); l.Matches(r) != want {
			t.Errorf("%s: got %t, want %t", request, !want, want)
		}
	}
}

func TestInvalidItemIsNamed(t *testing.T) {
	for _, item := range []string{"ping", "/a /b", "/a;/b", "/a，/b", "/a/*", "/a?b", "agent:", "get /a", "http://web/a"} {
		l, err := parse(item + ",/ping")
		if want := fmt.Sprintf("%s: invalid item %q", Env, item); !strings.Contains(fmt.Sprint(err), want) || !l.HasPath("/ping") {
			t.Errorf("got %v and %v, want /ping and %s", l, err, want)
		}
	}
}

func FuzzListMatchesOnlyWhatItNames(f *testing.F) {
	for _, text := range []string{"", ",", "/", "agent: ", "GET /ping, agent:x"} {
		f.Add(text)
	}
	r := httptest.NewRequest("GET", "/order", nil)
	r.Header.Set("User-Agent", "Mozilla")
	f.Fuzz(func(t *testing.T, text string) {
		if l, _ := parse(text); l.Matches(r) && !strings.Contains(text, "/order") && !strings.Contains(text, "M") {
			t.Errorf("%q matches an order", text)
		}
	})
}
