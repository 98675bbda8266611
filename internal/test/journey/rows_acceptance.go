package journey

import (
	"fmt"
	"net/http"
	"regexp"
	"strings"

	"github.com/bluegreen-go/bluegreen/internal/test/journey/script"
)

// testersWork is the only work that reaches the quiet services. No client sends it.
const testersWork = 1 << 40

// acceptanceRow returns the row in which a tester tries what no user calls.
func acceptanceRow() Row {
	chain := chainOf(script.HTTP, script.Dubbo, script.GRPC)
	chain[1].GetsEvery = testersWork
	return Row{Name: "train/acceptance", Chain: chain, Steps: acceptQuietServices}
}

func acceptQuietServices(j *Journey) {
	train := combination{"web": New, "order": New, "stock": New}
	apply := j.applyVersions("night", train, train, "{manual: true}")
	j.AwaitStatus("waiting")
	j.awaitStatusText(`for 1 of 3 changed services; 2 of 11 operations`, `order +v1 +v2 +0 +0 +untried`, `not tried in order: Order\n`, `not tried in stock: `)
	j.expectOutput("apply", "stock v1 v2 0 0 untried")

	j.Do("pass", "key", "pass.key")
	header, err := j.command(j.t.Context(), "bluegreen", "pass", "issue", channel, "ann", "blue", "--key", "pass.key").Output()
	j.must(err)
	_, err = script.Order(j.t.Context(), &http.Client{Transport: headerTransport(header)}, j.Address, testersWork)
	j.must(err)
	j.awaitStatusText(`for 1 of 3 changed services; 4 of 11 operations`, `order +v1 +v2 +0 +0 +no-evidence +same program as before; tried only by testers`)

	j.Do("promote", channel)
	apply.ExpectExit(0)
	j.Do("report", channel)
	j.expectOutput("report", "for 1 of 3 changed services", "| stock | v1 | v2 | 0 | 0 | no-evidence | same program as before; tried only by testers |", "no baseline for the failures of order, stock")
}

// awaitStatusText blocks until the output of status matches all patterns.
func (j *Journey) awaitStatusText(patterns ...string) {
	j.t.Helper()
	j.await("status shows the verdicts", func() error {
		out, _ := j.command(j.t.Context(), "bluegreen", "status", channel).Output() // the exit code repeats the status
		for _, pattern := range patterns {
			if !regexp.MustCompile(pattern).Match(out) {
				return fmt.Errorf("got\n%s\nwant %q", out, pattern)
			}
		}
		return nil
	})
}

// headerTransport adds a header of the form "name: value" to each request.
type headerTransport string

func (h headerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	name, value, _ := strings.Cut(strings.TrimSpace(string(h)), ": ")
	r = r.Clone(r.Context())
	r.Header.Set(name, value)
	return (&http.Transport{DisableKeepAlives: true}).RoundTrip(r)
}
