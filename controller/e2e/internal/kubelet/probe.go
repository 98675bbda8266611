//go:build linux

package kubelet

import (
	"context"
	"net"
	"net/http"
	"strconv"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/health/grpc_health_v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/intstr"
)

const (
	probeUserAgent = "kube-probe/1.34"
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
	if probe.GRPC != nil {
		return isServingGRPC(ctx, w.address(intstr.FromInt32(probe.GRPC.Port)))
	}
	if probe.HTTPGet == nil {
		w.Log.Error("only the probes httpGet, grpc and tcpSocket are supported")
		return false
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+w.address(probe.HTTPGet.Port)+probe.HTTPGet.Path, nil)
	if err != nil {
		return false
	}
	request.Close = true
	request.Header.Set("User-Agent", probeUserAgent)
	response, err := http.DefaultTransport.RoundTrip(request)
	return err == nil && response.Body.Close() == nil && response.StatusCode < http.StatusBadRequest
}

func isServingGRPC(ctx context.Context, address string) bool {
	conn, err := grpc.NewClient("passthrough:///"+address, grpc.WithTransportCredentials(insecure.NewCredentials()), grpc.WithUserAgent(probeUserAgent))
	if err != nil {
		return false
	}
	defer func() { _ = conn.Close() }()
	reply, err := grpc_health_v1.NewHealthClient(conn).Check(ctx, &grpc_health_v1.HealthCheckRequest{})
	return err == nil && reply.GetStatus() == grpc_health_v1.HealthCheckResponse_SERVING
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
