package journey

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// Logins gives the operator and each service of a row a Nacos user of their own.
type Logins struct {
	// GrantRole runs roles.sh with further variables.
	GrantRole func(t testing.TB, kind, user string, env ...string) string
	Password  string
	// Delay is the time after which Nacos applies new rights.
	Delay time.Duration
}

// createUsers runs the lines of the manual. The namespaces are those of [machine.connect].
func (m *machine) createUsers(logins *Logins, chain []script.Service) {
	const groups = "CONFIG_GROUPS=DEFAULT_GROUP"
	namespaces := []string{"NAMESPACE=rules-" + m.id, "REGISTRY_NAMESPACE=services-" + m.id}
	logins.GrantRole(m.t, "operator", m.id, append(namespaces, groups)...)
	for _, service := range append(slices.Clone(chain), gateway) {
		env := namespaces
		if service.Reader != "" {
			env = append(env, groups)
		}
		logins.GrantRole(m.t, "service", m.id+"-"+service.Name, env...) // the service appends its name itself
	}
	time.Sleep(logins.Delay)
	m.env = append(m.env, "BLUE_GREEN_NACOS_USERNAME="+m.id, "BLUE_GREEN_NACOS_PASSWORD="+logins.Password)
}

// ProductionRow returns a release of code and configuration, an edit in the console, and a bad release
// while the database of Nacos is read-only. No other row can use that Nacos meanwhile.
func ProductionRow(setReadOnly func(testing.TB, bool)) Row {
	chain := []script.Service{{Name: "order", Adapter: script.HTTP, Reader: script.Opens}}
	return Row{Name: "production", Chain: chain, Steps: func(j *Journey) {
		j.writeConfigPlan(contentOf(newSettings, ""), quickPace, "deploy: {command: ./deploy.sh "+New+"}\n")
		j.Do("apply", "release.yaml", "--fail-fast")
		j.ExpectServing(New + newSettings)

		j.publishConfig(contentOf("", ""))
		j.await("the edit has arrived", func() error {
			all := j.clients.since(time.Time{})
			for _, r := range all[len(all)-sampleSize:] {
				if r.version() != New {
					return fmt.Errorf("a request got %q", r.path)
				}
			}
			return nil
		})
		j.expectNoPassword()
		j.abortWithoutDatabase(setReadOnly)
	}}
}

func (j *Journey) abortWithoutDatabase(setReadOnly func(testing.TB, bool)) {
	const bad, cause = "v3", "Nacos answers but cannot write: its database is read-only"
	var isTold atomic.Bool
	chat := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		isTold.CompareAndSwap(false, strings.Contains(string(body), cause) && strings.Contains(string(body), "stop the blue processes"))
	}))
	defer chat.Close()
	apply := j.Apply(bad, Pace{Ramp: "{steps: [50], hold: 1h}\nnotify: [{url: '" + chat.URL + "'}]"}, "--fail-fast")
	j.await("the ramp holds", func() error {
		if state := j.readState(); state.Status != "holding" {
			return fmt.Errorf("the release is %s", state)
		}
		return nil
	})
	setReadOnly(j.t, true)
	j.write(faultFile("order", bad), string(script.Fails))
	j.await("the chat has the cause and the advice", func() error {
		if !isTold.Load() {
			return errors.New("no such message")
		}
		return nil
	})
	j.Start("status", channel).ExpectExit(exitNeedsOperator)
	j.expectOutput("status", cause)
	setReadOnly(j.t, false)
	apply.ExpectExit(exitNeedsOperator)
	j.AwaitStatus("aborted")
	j.ExpectServing(New)
}
