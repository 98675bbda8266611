package plan

import (
	"slices"
	"testing"
)

func TestEffectsListEveryCommandRequestAndVariable(t *testing.T) {
	p, err := Parse(`
apiVersion: bluegreen/v1
channel: checkout
release: r1
first: blue
deploy: {command: ./deploy.sh}
gates:
  - {name: a, url: "http://a", headersFromEnv: {Authorization: AUTH}}
  - {name: b, prometheus: {address: "http://b", query: up, max: 1}}
  - {name: c, warmUp: {uptime: 1s, url: "http://{{host}}", command: ./warm.sh}}
  - {name: d, score: {floor: 0.5, of: [{name: e, errorLogs: {max: 1}}, {name: f, command: ./f.sh}]}}
notify:
  - {url: "http://g", headersFromEnv: {Authorization: TOKEN}}
  - {urlFromEnv: CHAT, secretFromEnv: KEY}
`)
	if err != nil {
		t.Fatal(err)
	}
	want := []Effect{
		{Field: "deploy.command", Command: "./deploy.sh"},
		{Field: "gates[0].url", URL: "http://a"},
		{Field: "gates[0].headersFromEnv.Authorization", Variable: "AUTH"},
		{Field: "gates[1].prometheus.address", URL: "http://b"},
		{Field: "gates[2].warmUp.url", URL: "http://{{host}}"},
		{Field: "gates[2].warmUp.command", Command: "./warm.sh"},
		{Field: "gates[3].score.of[1].command", Command: "./f.sh"},
		{Field: "notify[0].url", URL: "http://g"},
		{Field: "notify[0].headersFromEnv.Authorization", Variable: "TOKEN"},
		{Field: "notify[1].secretFromEnv", Variable: "KEY"},
		{Field: "notify[1].urlFromEnv", Variable: "CHAT"},
	}
	if got := p.Effects(); !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
