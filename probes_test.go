package bluegreen_test

import (
	"net/http"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/devstack"
	"github.com/bluegreen-go/bluegreen/internal/system/freeport"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/sdk"
	"github.com/bluegreen-go/bluegreen/sdk/nacos"
)

func TestStartServesProbesUntilTheStop(t *testing.T) {
	const variable = "BLUE_GREEN_PROBE_ADDR"
	address := freeport.Addr(t)
	t.Setenv(variable, address)
	t.Setenv(nacos.EnvAddress, devstack.RunT(t).Addr())
	statusOf := func(path string) int {
		response, err := http.Get("http://" + address + path)
		if err != nil {
			return 0
		}
		defer response.Body.Close()
		return response.StatusCode
	}
	withoutFile := bluegreen.WithClient(sdk.WithLastGoodFile(""))
	app, err := bluegreen.Start("seat", withoutFile)
	if err != nil {
		t.Fatal(err)
	}
	eventually.True(t, "the process is ready", func() bool { return statusOf("/readyz") == http.StatusOK })
	if alive, state := statusOf("/healthz"), statusOf("/state"); alive != http.StatusOK || state != http.StatusNotFound {
		t.Errorf("got %d for /healthz and %d for /state, want 200 and 404", alive, state)
	}
	if _, err := bluegreen.Start("seat", withoutFile); err == nil || !strings.Contains(err.Error(), variable) {
		t.Errorf("with an address in use: got %v, want an error that names %s", err, variable)
	}
	if err := app.Stop(); err != nil {
		t.Fatal(err)
	}
	if got := statusOf("/healthz"); got != 0 {
		t.Errorf("after the stop: got status %d, want no server", got)
	}
}
