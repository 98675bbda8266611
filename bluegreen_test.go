package bluegreen_test

import (
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/metertest"
	"github.com/bluegreen-go/bluegreen/internal/test/rulestest"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
	"github.com/bluegreen-go/bluegreen/tracing"
)

func TestStartErrors(t *testing.T) {
	for _, c := range []struct {
		name, color, address string
		opts                 []bluegreen.Option
		want                 string
	}{
		{"no Nacos", "blue", "", nil, nacos.EnvAddress},
		{"an unknown colour", "purple", "127.0.0.1:1", nil, "purple"},
		{"no time to stop", "blue", "127.0.0.1:1", []bluegreen.Option{bluegreen.WithStopLimit(0)}, "stop limit"},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Setenv(sdk.EnvColor, c.color)
			t.Setenv(nacos.EnvAddress, c.address)
			app, err := bluegreen.Start("seat", c.opts...)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Errorf("Start = %v, %v; want an error with %q", app, err, c.want)
			}
		})
	}
}

// An HTTP entry decides requests, and stops only after the running ones have ended.
func TestHTTPServerDecidesRequestsAndStopsGracefully(t *testing.T) {
	dev := devstack.RunT(t)
	rulestest.New(t, dev.Addr(), "").Publish(rulestest.Active("checkout", "order", sdk.PerColor[int]{Green: 1}, sdk.Both(sdk.Full)))
	t.Setenv(nacos.EnvAddress, "")
	app, err := bluegreen.Start("gateway", bluegreen.WithNacos(nacos.Config{Address: dev.Addr()}), bluegreen.WithClient(sdk.WithLastGoodFile("")))
	if err != nil {
		t.Fatal(err)
	}
	meter := &metertest.Meter{}
	if err := app.Metrics(meter); err != nil {
		t.Fatal(err)
	}
	running, end := make(chan struct{}, 1), make(chan struct{})
	server := &http.Server{
		Addr: freeport.Addr(t), ReadHeaderTimeout: time.Minute,
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			running <- struct{}{}
			<-end
			_, _ = io.WriteString(w, tracing.FromContext(r.Context()).Text())
		}),
	}
	served := make(chan error, 1)
	go func() { served <- app.ListenAndServe(server) }()
	answer := make(chan string, 1)
	go func() {
		var body []byte
		for {
			r, err := http.Get("http://" + server.Addr)
			if err != nil {
				continue // not listening yet
			}
			body, _ = io.ReadAll(r.Body)
			_ = r.Body.Close()
			break
		}
		answer <- string(body)
	}()
	eventually.Received(t, "a request", running)
	stopped := make(chan error, 1)
	go func() { stopped <- app.Stop() }()
	eventually.True(t, "the entry takes no new requests", func() bool {
		c, err := net.Dial("tcp", server.Addr)
		if err == nil {
			_ = c.Close()
		}
		return err != nil
	})
	close(end)
	if got := eventually.Received(t, "the answer", answer); !strings.Contains(got, "checkout:g") {
		t.Errorf("the request was decided as %q, want green", got)
	}
	if err := eventually.Received(t, "the end of Stop", stopped); err != nil {
		t.Errorf("Stop: %v", err)
	}
	if err := eventually.Received(t, "the end of ListenAndServe", served); err != nil {
		t.Errorf("ListenAndServe: %v", err)
	}
	if seen, err := meter.Collect(context.Background()); err != nil || seen["decisions{channel=checkout,color=green,decision.source=share}"] != 1 {
		t.Errorf("metrics %v, %v; want one decision for green", seen, err)
	}
}
