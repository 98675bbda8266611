//go:build linux

package cluster

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const (
	metricsAPI         = "metrics.k8s.io/v1beta1"
	externalMetricsAPI = "external." + metricsAPI
)

// metricsAPIManifests makes the API server forward the metrics API to a port on loopback.
const metricsAPIManifests = `
apiVersion: v1
kind: Service
metadata: {name: metrics, namespace: kube-system}
spec: {type: ExternalName, externalName: 127.0.0.1}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.%[1]s}
spec:
  group: %[1]s
  version: v1beta1
  service: {name: metrics, namespace: kube-system, port: %[2]d}
  insecureSkipTLSVerify: true
  groupPriorityMinimum: 100
  versionPriority: 100
`

// ServeMemoryMetrics serves the resource metrics API for autoscalers until the end of the test. usage
// returns the bytes of each pod, for the number of started pods that a query selects.
func (c *Cluster) ServeMemoryMetrics(usage func(pods int64) int64) {
	c.t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("GET /apis/"+metricsAPI+"/namespaces/{namespace}/pods", func(w http.ResponseWriter, r *http.Request) {
		var pods corev1.PodList
		selector, err := labels.Parse(r.FormValue("labelSelector"))
		if err == nil {
			err = c.Cache.List(r.Context(), &pods, client.InNamespace(r.PathValue("namespace")), client.MatchingLabelsSelector{Selector: selector})
		}
		if err != nil {
			http.Error(w, err.Error(), http.StatusInternalServerError)
			return
		}
		writeJSON(w, map[string]any{"apiVersion": metricsAPI, "kind": "PodMetricsList", "items": memoryOfPods(pods.Items, usage)})
	})
	c.serveAPI(mux, metricsAPI, "pods", "PodMetrics")
}

// ServeQueueMetric serves the external metric "queue", as KEDA does, until the end of the test.
func (c *Cluster) ServeQueueMetric(length func() int64) {
	c.t.Helper()
	const kind = "ExternalMetricValueList"
	mux := http.NewServeMux()
	mux.HandleFunc("GET /apis/"+externalMetricsAPI+"/namespaces/{namespace}/queue", func(w http.ResponseWriter, _ *http.Request) {
		item := map[string]any{"metricName": "queue", "timestamp": metav1.Now(), "value": length()}
		writeJSON(w, map[string]any{"apiVersion": externalMetricsAPI, "kind": kind, "items": []any{item}})
	})
	c.serveAPI(mux, externalMetricsAPI, "queue", kind)
}

// serveAPI adds an API with one resource to the API server.
func (c *Cluster) serveAPI(mux *http.ServeMux, api, name, kind string) {
	c.t.Helper()
	mux.HandleFunc("GET /apis/"+api, func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, metav1.APIResourceList{
			APIVersion: "v1", Kind: "APIResourceList", GroupVersion: api,
			APIResources: []metav1.APIResource{{Name: name, Namespaced: true, Kind: kind, Verbs: []string{"list"}}},
		})
	})
	server := httptest.NewTLSServer(mux)
	c.t.Cleanup(server.Close)
	c.MustRun(fmt.Sprintf(metricsAPIManifests, strings.TrimSuffix(api, "/v1beta1"), server.Listener.Addr().(*net.TCPAddr).Port), "kubectl", "apply", "-f", "-")
}

// metricsDelay is the time for which a pod is ready before it has metrics. An autoscaler ignores the load of a pod that
// it takes for pending, so it must have seen the pod start.
const metricsDelay = 2 * time.Second

// memoryOfPods returns the metrics of the pods that have started, and are not being deleted.
func memoryOfPods(pods []corev1.Pod, bytes func(pods int64) int64) (metrics []map[string]any) {
	hasStarted := func(c corev1.PodCondition) bool {
		return c.Type == corev1.PodReady && c.Status == corev1.ConditionTrue && time.Since(c.LastTransitionTime.Time) > metricsDelay
	}
	var running []corev1.Pod
	for _, pod := range pods {
		if pod.DeletionTimestamp == nil && slices.ContainsFunc(pod.Status.Conditions, hasStarted) {
			running = append(running, pod)
		}
	}
	for _, pod := range running {
		usage := corev1.ResourceList{corev1.ResourceMemory: *resource.NewQuantity(bytes(int64(len(running))), resource.DecimalSI)}
		metrics = append(metrics, map[string]any{
			"metadata": metav1.ObjectMeta{Name: pod.Name, Namespace: pod.Namespace}, "timestamp": metav1.Now(), "window": "1s",
			"containers": []map[string]any{{"name": pod.Spec.Containers[0].Name, "usage": usage}},
		})
	}
	return metrics
}

func writeJSON(w http.ResponseWriter, value any) {
	w.Header().Set("Content-Type", "application/json")
	_ = json.NewEncoder(w).Encode(value) // the client repeats a failed request
}
