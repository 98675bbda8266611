package reconciler

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/cluster"
	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// ServiceMonitors are polled, because a watch needs their kind to be installed.
const (
	monitorsMaxAge  = time.Minute
	monitorsTimeout = 3 * time.Second
)

// monitorCache has the ServiceMonitors for all channels. Its method may be called concurrently.
type monitorCache struct{ last atomic.Pointer[monitorList] }

type monitorList struct {
	all    []cluster.ServiceMonitor
	err    error
	readAt time.Time
}

func (c *monitorCache) read(ctx context.Context, from client.Reader) ([]cluster.ServiceMonitor, error) {
	if last := c.last.Load(); last != nil && time.Since(last.readAt) < monitorsMaxAge {
		return last.all, last.err
	}
	ctx, cancel := context.WithTimeout(ctx, monitorsTimeout)
	defer cancel()
	all, err := cluster.ListServiceMonitors(ctx, from)
	c.last.Store(&monitorList{all, err, time.Now()})
	return all, err
}

// checkScrapes returns the condition Unscraped. The narrowed Services select one colour during a release, and the
// whole ones select all pods.
func (p *pass) checkScrapes(ctx context.Context, narrowed, whole []*cluster.Frontend) metav1.Condition {
	var found []string
	for _, f := range narrowed {
		monitors, err := p.monitors.read(ctx, p.scope.Client)
		if err != nil {
			return metav1.Condition{Type: v1alpha1.ConditionUnscraped, Status: metav1.ConditionUnknown, Reason: "MonitorsUnreadable", Message: err.Error()}
		}
		for i := range monitors {
			if m := &monitors[i]; missesColor(m, f, whole) {
				found = append(found, fmt.Sprintf("ServiceMonitor %s/%s through Service %s", m.Metadata.Namespace, m.Metadata.Name, f.Name))
			}
		}
	}
	if len(found) == 0 {
		return newCondition(v1alpha1.ConditionUnscraped, false, "NoneFound", "")
	}
	const advice = "during a release, these monitors see only one colour, so gates and alerts miss the new code; " +
		"replace each with a PodMonitor, or let it select a separate Service whose name ends in -metrics: "
	return newCondition(v1alpha1.ConditionUnscraped, true, "MonitorSeesOneColour", advice+strings.Join(found, ", "))
}

// missesColor reports whether a monitor scrapes a port only through the narrowed Service.
func missesColor(m *cluster.ServiceMonitor, narrowed *cluster.Frontend, whole []*cluster.Frontend) bool {
	return slices.ContainsFunc(m.ScrapedPorts(narrowed.Service), func(port string) bool {
		return !slices.ContainsFunc(whole, func(f *cluster.Frontend) bool {
			return f.Target == narrowed.Target && slices.Contains(m.ScrapedPorts(f.Service), port)
		})
	})
}
