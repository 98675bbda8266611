//go:build linux

package cluster

import (
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

const metricsAPI = "metrics.k8s.io/v1beta1"

// metricsAPIManifests makes the API server forward the metrics API to a port on loopback.
const metricsAPIManifests = `
apiVersion: v1
kind: Service
metadata: {name: metrics, namespace: kube-system}
spec: {type: ExternalName, externalName: 127.0.0.1}
---
apiVersion: apiregistration.k8s.io/v1
kind: APIService
metadata: {name: v1beta1.metrics.k8s.io}
spec:
  group: metrics.k8s.io
  version: v1beta1
  service: {name: metrics, namespace: kube-system, port: %d}
  insecureSkipTLSVerify: true
  groupPriorityMinimum: 100
  versionPriority: 100
`

// ServeMemoryMetrics serves the resource metrics API for autoscalers until the end of the test. The
// pods that a query selects share the bytes that total returns, in equal parts.
func (c *Cluster) ServeMemoryMetrics(total func() int64) {
	c.t.Helper()
	mux := http.NewServeMux()
	mux.HandleFunc("GET /apis/"+metricsAPI, func(w http.ResponseWriter, _ *http.Request) {
		writeJSON(w, metav1.APIResourceList{
			TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "APIResourceList"}, GroupVersion: metricsAPI,
			APIResources: []metav1.APIResource{{Name: "pods", Namespaced: true, Kind: "PodMetrics", Verbs: []string{"list"}}},
		})
	})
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
		writeJSON(w, map[string]any{"apiVersion": metricsAPI, "kind": "PodMetricsList", "items": divideMemoryAmongPods(pods.Items, total())})
	})
	server := httptest.NewTLSServer(mux)
	c.t.Cleanup(server.Close)
	c.MustRun(fmt.Sprintf(metricsAPIManifests, server.Listener.Addr().(*net.TCPAddr).Port), "kubectl", "apply", "-f", "-")
}

// divideMemoryAmongPods returns the metrics of the pods that are not being deleted.
func divideMemoryAmongPods(pods []corev1.Pod, total int64) (metrics []map[string]any) {
	var running []corev1.Pod
	for _, pod := range pods {
		if pod.DeletionTimestamp == nil {
			running = append(running, pod)
		}
	}
	for _, pod := range running {
		usage := corev1.ResourceList{corev1.ResourceMemory: *resource.NewQuantity(total/int64(len(running)), resource.DecimalSI)}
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
