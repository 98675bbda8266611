// Command http-entry is an HTTP entry point. The middleware decides the colour of each request, and
// the client transport sends the decision to the next service.
//
//	go run ./examples/http-entry        # and run the commands that it prints
//
// No server is needed, because the rules are in memory: a fifth of the users goes to blue, and
// testers always do. A real program reads the rules from Nacos: it omits WithSource and has
// BLUE_GREEN_NACOS_ADDR in its environment.
package main

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/internal/rules/condition"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func main() {
	if err := run(); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run() error {
	source, err := sdk.NewMemorySource(&sdk.Channel{
		APIVersion: sdk.APIVersion, Name: "checkout", Revision: 1, WhenEmpty: sdk.UseOther, Services: []string{"order"},
		Requires: []string{"entry-rules"}, // only processes with this feature may follow these rules
		State:    sdk.Active, Share: sdk.PerColor[int]{Blue: 20, Green: 80}, Stage: sdk.Both(sdk.Full),
		Key:   "x-user", // the same user always gets the same colour
		Entry: []sdk.EntryRule{{Name: "testers", Color: sdk.Blue, When: []condition.Condition{{Attribute: "x-user", Prefix: "test-"}}}},
	})
	if err != nil {
		return err
	}
	app, err := bluegreen.Start("gateway", bluegreen.WithSource(source))
	if err != nil {
		return err
	}

	// The next service trusts the decisions of the gateway, and prints them.
	inner := httptest.NewServer(app.Tracer().Middleware(tracing.WithTrust())(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for _, d := range tracing.FromContext(r.Context()).Decisions() {
			_, _ = fmt.Fprintf(w, "channel %s: %s (%s)\n", d.Channel, d.Color, d.Reason)
		}
	})))
	defer inner.Close()

	// The entry point ignores decisions in requests from outside, decides itself, and forwards its
	// decision.
	next, err := url.Parse(inner.URL)
	if err != nil {
		return err
	}
	proxy := &httputil.ReverseProxy{
		Rewrite:   func(r *httputil.ProxyRequest) { r.SetURL(next) },
		Transport: app.Transport(nil), // for a fixed host of your own; bghttp.Transport finds services in Nacos
	}
	edge := &http.Server{Addr: "127.0.0.1:8080", Handler: proxy, ReadHeaderTimeout: 5 * time.Second}
	for _, flags := range []string{"", "-H 'x-user: 4711' ", "-H 'x-user: test-anna' ", "-H 'bluegreen: #1~checkout:b:1' "} {
		fmt.Printf("curl %shttp://%s\n", flags, edge.Addr)
	}
	return app.ListenAndServe(edge)
}
