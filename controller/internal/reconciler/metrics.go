package reconciler

import (
	"context"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

var conditionMetric = prometheus.NewDesc("bluegreen_controller_channel_condition",
	"1 if the condition of the Channel object is true, and otherwise 0.", []string{"channel_namespace", "channel", "condition", "reason"}, nil)

// collectTimeout limits the wait of a scrape for a cache that is still loading.
const collectTimeout = 2 * time.Second

// conditionCollector exports the conditions of all Channels. Each replica has them, so alerts outlast a failover.
type conditionCollector struct{ channels client.Reader }

// Describe implements [prometheus.Collector].
func (conditionCollector) Describe(out chan<- *prometheus.Desc) { out <- conditionMetric }

// Collect implements [prometheus.Collector].
func (c conditionCollector) Collect(out chan<- prometheus.Metric) {
	ctx, cancel := context.WithTimeout(context.Background(), collectTimeout)
	defer cancel()
	var list v1alpha1.ChannelList
	_ = c.channels.List(ctx, &list) // the readiness probe reports a cache that cannot be read
	for i := range list.Items {
		ch := &list.Items[i]
		for _, condition := range ch.Status.Conditions {
			value := 0.0
			if condition.Status == metav1.ConditionTrue {
				value = 1
			}
			out <- prometheus.MustNewConstMetric(conditionMetric, prometheus.GaugeValue, value, ch.Namespace, ch.Name, condition.Type, condition.Reason)
		}
	}
}
