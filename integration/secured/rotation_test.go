package secured

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"net/http"
	"sync"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen"
	"github.com/bluegreen-go/bluegreen/cmd/bluegreen/sources"
	"github.com/bluegreen-go/bluegreen/integration/nacos"
	"github.com/bluegreen-go/bluegreen/internal/control/store"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/job"
	"github.com/bluegreen-go/bluegreen/job/cron"
	jobnacos "github.com/bluegreen-go/bluegreen/job/nacos"
	"github.com/bluegreen-go/bluegreen/sdk"
	sdknacos "github.com/bluegreen-go/bluegreen/sdk/nacos"
)

// The settings that the manual changes to rotate the signing key.
const (
	tokenLifetimeProperty = "nacos.core.auth.plugin.nacos.token.expire.seconds"
	signingKeyProperty    = "nacos.core.auth.plugin.nacos.token.secret.key"
	shortTokenLifetime    = 30 * time.Second
)

// TestCredentialsRotateWithoutAGap follows "Rotate credentials" in docs/production.md. A second job keeps the old
// user, and must be named.
func TestCredentialsRotateWithoutAGap(t *testing.T) {
	t.Parallel()
	w := newSecuredServer(t, time.Hour)
	oldToken, runs := fetchAccessToken(t, w), &runLedger{counts: map[int64]int{}}
	oldUser := w.createUser(t, "service", "fare")
	oldProcess := startJobProcess(t, oldUser, "fare", runs.record)
	startJobProcess(t, oldUser, "forgotten", func(context.Context, time.Time) error { return nil })
	runs.awaitNext(t)

	w.configure(t, tokenLifetimeProperty, "30") // first, so that the restarts replace the wait for the old tokens
	newUser := w.createUser(t, "service", "fare-2")
	startJobProcess(t, newUser, "fare", runs.record)
	if err := oldProcess.Stop(); err != nil {
		t.Fatal(err)
	}
	admin := w.server.LogIn(t, nacos.Admin, nacos.AdminPassword)
	admin.Must(http.MethodDelete, "auth/role", "role", "bluegreen.fare", "username", "fare")
	admin.Must(http.MethodDelete, "auth/user", "username", "fare")
	runs.awaitNext(t)

	oldSeat, gateway := startDubboProcess(t, newUser, "seat", "green", "v1"), startDubboProcess(t, newUser, "gateway", "", "v1")
	awaitCalls := func() {
		eventually.True(t, "calls succeed", func() bool { return len(gateway.Call("x.seat", "", 30, 1).Errors) == 0 })
	}
	awaitCalls()
	w.configure(t, signingKeyProperty, base64.StdEncoding.EncodeToString([]byte(rand.Text()+rand.Text())))
	eventually.True(t, "old tokens are refused", func() bool { return readIndexStatusCode(t, w, oldToken) == http.StatusForbidden })
	checkCallsReachColor(t, gateway, sdk.Green)
	runs.awaitNext(t)
	time.Sleep(shortTokenLifetime) // real clock: the connections of dubbo-go log in again only when their token expires

	startDubboProcess(t, newUser, "seat", "blue", "v2") // the caller must read its metadata
	oldSeat.Stop()
	awaitCalls()
	checkCallsReachColor(t, gateway, sdk.Blue)
	awaitOnlyOverdueJob(t, w.createUser(t, "viewer", "grafana"), "forgotten")
	runs.awaitNext(t)
	runs.checkComplete(t)
}

func (w *securedServer) createUser(t *testing.T, kind, user string) sdknacos.Config {
	t.Helper()
	w.server.GrantRole(t, kind, user)
	login := w.adminConfig
	login.Username, login.Password = user, nacos.UserPassword
	return login
}

func (w *securedServer) configure(t *testing.T, name, value string) {
	t.Helper()
	if err := w.server.Configure(name, value); err != nil {
		t.Fatal(err)
	}
}

func startJobProcess(t *testing.T, login sdknacos.Config, service string, run func(context.Context, time.Time) error) *bluegreen.App {
	t.Helper()
	app, err := bluegreen.Start(service, bluegreen.WithIdentity(sdk.Identity{Service: service, Host: login.Username, PID: 1}),
		bluegreen.WithNacos(login), bluegreen.WithoutAdapters(), bluegreen.WithClient(sdk.WithLastGoodFile(""), sdk.WithLogger(login.Logger)))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = app.Stop() }) // a process that is locked out cannot deregister
	if err := cron.Add(app, "reprice", "* * * * * *", run, job.WithMisfirePolicy(job.RunAll)); err != nil {
		t.Fatal(err)
	}
	return app
}

func awaitOnlyOverdueJob(t *testing.T, viewer sdknacos.Config, service string) {
	t.Helper()
	coordinator, err := jobnacos.Open(viewer)
	if err != nil {
		t.Fatal(err)
	}
	defer coordinator.Close(t.Context())
	list := sources.Jobs(store.New(openNacos(t, viewer)).Rules, coordinator)
	eventually.True(t, "only the job of "+service+" is overdue", func() bool {
		jobs, _ := list(t.Context())
		for _, j := range jobs {
			if (j.Overdue != nil) != (j.Service == service) {
				return false
			}
		}
		return len(jobs) == 2
	})
}

// runLedger counts the runs of a job for every second, by their trigger time.
type runLedger struct {
	mu     sync.Mutex
	counts map[int64]int
	newest int64
}

func (l *runLedger) record(_ context.Context, at time.Time) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.counts[at.Unix()]++
	l.newest = max(l.newest, at.Unix())
	return nil
}

func (l *runLedger) awaitNext(t *testing.T) {
	t.Helper()
	now := time.Now().Unix()
	eventually.True(t, "the job runs", func() bool {
		l.mu.Lock()
		defer l.mu.Unlock()
		return l.newest > now
	})
}

func (l *runLedger) checkComplete(t *testing.T) {
	t.Helper()
	l.mu.Lock()
	defer l.mu.Unlock()
	for age := range int64(len(l.counts)) {
		if got := l.counts[l.newest-age]; got != 1 {
			t.Errorf("got %d runs for the trigger time %d s before the last one, want 1", got, age)
		}
	}
	t.Logf("%d trigger times", len(l.counts))
}
