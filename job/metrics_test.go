package job

import (
	"testing"
	"time"

	"github.com/bluegreen-go/bluegreen/internal/test/metertest"
	"github.com/bluegreen-go/bluegreen/sdk"
)

func TestMetrics(t *testing.T) {
	withCluster(t, 4, func(t *testing.T, w *testService) {
		w.setRunDuration(40 * time.Second)
		var m metertest.Meter
		if _, err := RegisterMetrics(&m, w.processes["b1"].job); err != nil {
			t.Fatal(err)
		}
		time.Sleep(90*time.Second + time.Second) // 30 s after the second trigger time
		w.publishStages(sdk.Registered, sdk.Full)
		got, err := m.Collect(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		for name, want := range map[string]int64{
			"job.runs{job.name=settle,job.outcome=done}":     1,
			"job.runs{job.name=settle,job.outcome=failed}":   0,
			"job.runs{job.name=settle,job.outcome=refused}":  0,
			"job.active{job.name=settle}":                    1,
			"job.late{job.name=settle}":                      0,
			"job.stopped{job.name=settle}":                   0,
			"job.status{job.name=settle,job.state=draining}": 1,
		} {
			if n, ok := got[name]; !ok || n != want {
				t.Errorf("%s = %d (%t), want %d", name, n, ok, want)
			}
		}
		if t.Failed() {
			t.Logf("observed %v", got)
		}
		m.CheckDocumented(t, "../docs/metrics.md", "Jobs")
	})
}
