//go:build linux

package kubelet

import (
	"context"
	"net"
	"net/http"
	"strconv"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

const (
	// probeTimeout replaces the timeout of each probe, so that a busy machine makes no pod unready.
	probeTimeout = 30 * time.Second
	// unreadyProbePeriod replaces the period of a probe while the container is not ready.
	unreadyProbePeriod = 250 * time.Millisecond
)

// probeReadiness runs the readiness probe and reports its results until ctx ends.
func (w *worker) probeReadiness(ctx context.Context, report func(isReady bool)) {
	probe := w.container.ReadinessProbe
	if probe == nil {
		report(true)
		<-ctx.Done()
		return
	}
	var failures int32
	for period := unreadyProbePeriod; sleep(ctx, period); {
		if w.passesProbe(ctx, probe) {
			failures, period = 0, time.Duration(probe.PeriodSeconds)*time.Second
			report(true)
		} else if failures++; failures >= probe.FailureThreshold {
			period = unreadyProbePeriod
			report(false)
		}
	}
}

func (w *worker) passesProbe(ctx context.Context, probe *corev1.Probe) bool {
	ctx, cancel := context.WithTimeout(ctx, probeTimeout)
	defer cancel()
	if probe.TCPSocket != nil {
		conn, err := new(net.Dialer).DialContext(ctx, "tcp", w.address(probe.TCPSocket.Port))
		return err == nil && conn.Close() == nil
	}
	if probe.HTTPGet == nil {
		w.Log.Error("only the probes httpGet and tcpSocket are supported")
		return false
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+w.address(probe.HTTPGet.Port)+probe.HTTPGet.Path, nil)
	if err != nil {
		return false
	}
	request.Close = true
	response, err := http.DefaultTransport.RoundTrip(request)
	return err == nil && response.Body.Close() == nil && response.StatusCode < http.StatusBadRequest
}

// address returns host:port for a port of the container, which is given by number or name.
func (w *worker) address(port intstr.IntOrString) string {
	number := port.IntVal
	for _, p := range w.container.Ports {
		if port.Type == intstr.String && p.Name == port.StrVal {
			number = p.ContainerPort
		}
	}
	return net.JoinHostPort(w.pod.Status.PodIP, strconv.Itoa(int(number)))
}
