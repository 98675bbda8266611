package nacosconformance

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/nacos-group/nacos-sdk-go/v2/clients"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/config_client"
	"github.com/nacos-group/nacos-sdk-go/v2/clients/naming_client"
	"github.com/nacos-group/nacos-sdk-go/v2/common/constant"
	"github.com/nacos-group/nacos-sdk-go/v2/common/logger"
	"github.com/nacos-group/nacos-sdk-go/v2/model"
	"github.com/nacos-group/nacos-sdk-go/v2/vo"

	"github.com/bluegreen-go/bluegreen/internal/nacos/naming"
	"github.com/bluegreen-go/bluegreen/internal/test/eventually"
	"github.com/bluegreen-go/bluegreen/internal/test/login"
)

// suite is one run against one target.
type suite struct {
	Target
	runID string // makes names unique
}

// uniqueName returns a name that no other test and no other run uses.
func (s *suite) uniqueName(what string) string {
	return what + "-" + s.runID + "-" + fmt.Sprint(rand.Uint32())
}

// discardLogger discards the logs of the client library, which has one logger for each process.
type discardLogger struct{}

func (discardLogger) Info(...any)           {}
func (discardLogger) Warn(...any)           {}
func (discardLogger) Error(...any)          {}
func (discardLogger) Debug(...any)          {}
func (discardLogger) Infof(string, ...any)  {}
func (discardLogger) Warnf(string, ...any)  {}
func (discardLogger) Errorf(string, ...any) {}
func (discardLogger) Debugf(string, ...any) {}
func (discardLogger) Close() error          { return nil }

// SilenceClients disables the logs of nacos-sdk-go in this process. The library creates its only
// logger, which writes files, with the first client. So call SilenceClients before that. Run calls
// it too.
func SilenceClients() { discardClientLogsOnce() }

var discardClientLogsOnce = sync.OnceFunc(func() { logger.SetLogger(discardLogger{}) })

func (s *suite) clientParam(t testing.TB, namespace string) vo.NacosClientParam {
	t.Helper()
	discardClientLogsOnce()
	// This does not use t.TempDir, because the library still writes files while its client is being
	// closed. With t.TempDir this would fail the test.
	dir, err := os.MkdirTemp("", "nacos-conformance-")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	return vo.NacosClientParam{
		ServerConfigs: slices.Clone(s.Servers),
		ClientConfig: &constant.ClientConfig{
			TimeoutMs: 5_000, NamespaceId: namespace, CacheDir: dir, LogDir: dir, LogLevel: "error",
			NotLoadCacheAtStart: true, UpdateCacheWhenEmpty: true, DisableUseSnapShot: true, UpdateThreadNum: 1,
			Username: login.User, Password: login.Password,
		},
	}
}

func (s *suite) namingClient(t testing.TB, namespace string) retryingNamingClient {
	t.Helper()
	c, err := clients.NewNamingClient(s.clientParam(t, namespace))
	if err != nil {
		t.Fatalf("new naming client: %v", err)
	}
	t.Cleanup(func() { closeInBackground(c.CloseClient) })
	naming.AwaitFirstConnect(c)
	return retryingNamingClient{c}
}

func (s *suite) configClient(t testing.TB, namespace string) config_client.IConfigClient {
	t.Helper()
	c, err := clients.NewConfigClient(s.clientParam(t, namespace))
	if err != nil {
		t.Fatalf("new config client: %v", err)
	}
	t.Cleanup(func() { closeInBackground(c.CloseClient) })
	return c
}

// closeInBackground closes a client, but waits for at most 5 s, because the library can block if the server
// is unreachable.
func closeInBackground(closeClient func()) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		closeClient()
	}()
	select {
	case <-done:
	case <-time.After(5 * time.Second):
	}
}

// awaitNoProblem blocks until ok returns "", which means success. Otherwise it fails the test with
// the last result of ok.
func awaitNoProblem(t testing.TB, what string, ok func() string) {
	t.Helper()
	eventually.NoError(t, what, func() error {
		if problem := ok(); problem != "" {
			return errors.New(problem)
		}
		return nil
	})
}

// subscription is a subscription that records all received lists.
type subscription struct {
	mu    sync.Mutex
	lists [][]model.Instance
	errs  []error
}

func (s *suite) subscribe(t testing.TB, c naming_client.INamingClient, service Service) *subscription {
	t.Helper()
	w := &subscription{}
	err := c.Subscribe(&vo.SubscribeParam{
		ServiceName: service.Name, GroupName: service.Group,
		SubscribeCallback: func(list []model.Instance, err error) {
			w.mu.Lock()
			defer w.mu.Unlock()
			if err != nil {
				w.errs = append(w.errs, err)
				return
			}
			w.lists = append(w.lists, slices.Clone(list))
		},
	})
	if err != nil {
		t.Fatalf("subscribe: %v", err)
	}
	return w
}

func (w *subscription) receivedLists() [][]model.Instance {
	w.mu.Lock()
	defer w.mu.Unlock()
	return slices.Clone(w.lists)
}

func (w *subscription) lastList() []model.Instance {
	all := w.receivedLists()
	if len(all) == 0 {
		return nil
	}
	return all[len(all)-1]
}

// awaitContent waits until the newest list contains exactly the given records.
func (w *subscription) awaitInstances(t testing.TB, what string, want ...record) {
	t.Helper()
	awaitNoProblem(t, what, func() string {
		all := w.receivedLists()
		if len(all) == 0 && len(want) > 0 {
			return "no instance list was pushed"
		}
		return diffInstances(w.lastList(), want)
	})
}

// record contains the compared values of an instance.
type record struct {
	addr     string // ip:port
	weight   float64
	disabled bool
	meta     string // sorted pairs key=value, separated by commas
}

func recordOf(in model.Instance) record {
	pairs := make([]string, 0, len(in.Metadata))
	for k, v := range in.Metadata {
		pairs = append(pairs, k+"="+v)
	}
	slices.Sort(pairs)
	return record{addr: fmt.Sprintf("%s:%d", in.Ip, in.Port), weight: in.Weight, disabled: !in.Enable, meta: strings.Join(pairs, ",")}
}

// diffInstances compares two sets. It returns "" if they are equal.
func diffInstances(got []model.Instance, want []record) string {
	var have []record
	for _, in := range got {
		have = append(have, recordOf(in))
	}
	less := func(a, b record) int {
		return compareStrings(fmt.Sprint(a), fmt.Sprint(b))
	}
	slices.SortFunc(have, less)
	sorted := slices.SortedFunc(slices.Values(want), less)
	if slices.Equal(have, sorted) {
		return ""
	}
	return fmt.Sprintf("got %+v, want %+v", have, sorted)
}

func compareStrings(a, b string) int {
	switch {
	case a < b:
		return -1
	case a > b:
		return 1
	}
	return 0
}
