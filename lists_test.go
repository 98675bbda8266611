package bluegreen

import (
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/internal/test/sdktest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/line"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestEachListIsDownloadedAtMostOnce(t *testing.T) {
	isFriend := []condition.Condition{{Attribute: "user", List: "friends"}}
	channel := &sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "shop", Revision: 1, State: sdk.Active, Services: []string{"stock"},
		Share: sdk.Both(50), Stage: sdk.Both(sdk.Full), WhenEmpty: sdk.UseOther,
		Requires: []string{"entry-rules"},
		Entry:    []sdk.EntryRule{{Name: "friends", Color: sdk.Blue, When: isFriend}}, Reporting: &sdk.Reporting{Unrelated: []string{"order"}},
	}
	serve := func(path string, opts ...tracing.MiddlewareOption) func(*sdk.Client) {
		return func(c *sdk.Client) {
			synctest.Wait()
			tracing.New(c).Middleware(opts...)(http.NotFoundHandler()).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, path, nil))
		}
	}
	for name, c := range map[string]struct {
		service string
		start   func(*sdk.Client)
		want    int
	}{
		"a health check":              {"order", serve("/healthz", tracing.WithTrust()), 0},
		"a request without decisions": {"order", serve("/orders", tracing.WithTrust()), 1},
		"an unrelated entry":          {"order", serve("/orders"), 1},
		"another service":             {"cart", func(*sdk.Client) {}, 1},
		"version sets":                {"order", func(c *sdk.Client) { line.Follow(c, "engine") }, 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				memory, err := sdk.NewMemorySource(channel)
				if err != nil {
					t.Fatal(err)
				}
				list, err := condition.NewList(condition.Header{Name: "friends", Revision: 1}, "ann")
				if err != nil {
					t.Fatal(err)
				}
				sets := &line.Line{
					APIVersion: sdk.APIVersion, Name: "engine", Revision: 1, Current: "2", Previous: "1", Percent: 10, Sets: []line.Set{{Name: "1"}, {Name: "2"}},
					Gray: line.Gray{Key: "user", Entry: []line.Rule{{Name: "friends", When: isFriend, Take: line.Current}}},
				}
				for dataID, document := range map[string]func() (string, error){sdk.ListDataID("friends"): list.Document, line.DataID("engine"): sets.Document} {
					text, err := document()
					if err != nil {
						t.Fatal(err)
					}
					memory.Put(dataID, text)
				}
				source := sdktest.CountDownloads(memory)
				client := sdktest.NewClient(t, sdk.Identity{Service: c.service}, source)
				c.start(client)
				time.Sleep(time.Hour)
				if got, problems := source.Of(sdk.ListDataID("friends")), client.Rules().Problems(); got != c.want || len(problems) > 0 {
					t.Errorf("got %d downloads and the problems %v, want %d and none", got, problems, c.want)
				}
			})
		})
	}
}
