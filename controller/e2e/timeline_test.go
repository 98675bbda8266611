//go:build linux

package e2e

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

const sampleInterval = 100 * time.Millisecond

// podGroup names the pods of one colour of a service. Pods without a colour have "".
type podGroup struct{ service, color string }

// sample is the state of the channel and of its pods at one moment.
type sample struct {
	v1alpha1.ChannelStatus
	servingPods map[podGroup]int
}

// String returns a row with the pods of each service, as blue+green.
func (s sample) String() string {
	row := fmt.Sprintf("%-11s %-11s %-21s", s.Phase, s.State, s.Share)
	for _, service := range []string{"order", "payment", "stock"} {
		row += fmt.Sprintf("  %s %d+%d", service, s.servingPods[podGroup{service, "blue"}], s.servingPods[podGroup{service, "green"}])
		if plain := s.servingPods[podGroup{service, ""}]; plain > 0 {
			row += fmt.Sprintf(" (%d plain)", plain)
		}
	}
	return row
}

// timeline records and logs each change of the channel's progress and of the number of its pods.
type timeline struct {
	mu      sync.Mutex
	samples []sample
}

func startTimeline(s *shop) *timeline {
	tl := &timeline{}
	var sampling sync.WaitGroup
	s.t.Cleanup(sampling.Wait)
	sampling.Go(func() {
		var last string
		for ticks, ctx := time.Tick(sampleInterval), s.t.Context(); ctx.Err() == nil; <-ticks {
			now, err := takeSample(ctx, s.Cache)
			if err != nil || now.String() == last {
				continue
			}
			last = now.String()
			s.t.Logf("%4.0fs %s  %s", time.Since(s.startTime).Seconds(), last, strings.Join(now.Blockers[:min(1, len(now.Blockers))], ""))
			tl.mu.Lock()
			tl.samples = append(tl.samples, now)
			tl.mu.Unlock()
		}
	})
	return tl
}

func takeSample(ctx context.Context, cache client.Reader) (sample, error) {
	var ch v1alpha1.Channel
	if err := cache.Get(ctx, client.ObjectKey{Namespace: namespace, Name: channelName}, &ch); client.IgnoreNotFound(err) != nil {
		return sample{}, err
	}
	var pods corev1.PodList
	err := cache.List(ctx, &pods, client.InNamespace(namespace), client.UnsafeDisableDeepCopy)
	now := sample{ch.Status, map[podGroup]int{}}
	for i := range pods.Items {
		if pod := &pods.Items[i]; isServing(pod) {
			now.servingPods[podGroup{pod.Labels["app"], pod.Labels[v1alpha1.LabelColor]}]++
		}
	}
	return now, err
}

func (tl *timeline) allSamples() []sample {
	tl.mu.Lock()
	defer tl.mu.Unlock()
	return slices.Clone(tl.samples)
}

// checkCapacity checks the samples of a release that has gone from green to blue without an abort.
// Until the new code is accepted, green must have all replicas of the manifests, and blue must have
// its part of them.
func (s *shop) checkCapacity(release string, m manifests) {
	s.t.Helper()
	checked := 0
	for _, now := range s.timeline.allSamples() {
		// Verifying also drains green after the acceptance. The status may still show that when green shrinks.
		isDrainingGreen := now.State == "running" && now.Share == "blue=100% green=0%"
		isBeforeAcceptance := now.Phase == "Deploying" || now.Phase == "Ramping" || now.Phase == "Verifying" && !isDrainingGreen
		var blueShare int
		if _, err := fmt.Sscanf(now.Share, "blue=%d", &blueShare); err != nil || now.Release != release || !isBeforeAcceptance {
			continue
		}
		checked++
		for _, service := range m.Services[1:] {
			blue, green := now.servingPods[podGroup{service.Name, "blue"}], now.servingPods[podGroup{service.Name, "green"}]
			if green < service.Replicas || blue*100 < service.Replicas*blueShare {
				s.t.Errorf("%s has too few pods for %d replicas: %v", service.Name, service.Replicas, now)
			}
		}
	}
	if checked == 0 {
		s.t.Errorf("the timeline has no sample of the release %s", release)
	}
}

// checkTotalCapacity checks that no service has ever had fewer serving pods than the manifests ask for.
func (s *shop) checkTotalCapacity(m manifests) {
	s.t.Helper()
	for _, now := range s.timeline.allSamples() {
		for _, service := range m.Services[1:] {
			total := 0
			for _, color := range []string{"", "blue", "green"} {
				total += now.servingPods[podGroup{service.Name, color}]
			}
			if total < service.Replicas {
				s.t.Errorf("%s has %d serving pods, want at least %d: %v", service.Name, total, service.Replicas, now)
			}
		}
	}
}
