//go:build linux

package e2e

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"text/template"

	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/traffic"
)

// manifests stands for the files of a team in Git.
type manifests struct {
	Setting  string    // in a ConfigMap, which order and payment read
	Services []service // in the order of the calls
}

type service struct {
	Name, Tag, Next string
	Replicas        int // 0: an autoscaler decides
	IsPaused        bool
	Deployment      string // "": the name of the service
	Values          string // further values of the chart
}

// initialManifests returns the manifests with which each test begins. The gateway is outside the channel.
func initialManifests() manifests {
	return manifests{Setting: "old", Services: []service{
		{Name: "gateway", Tag: "v1", Next: "order", Replicas: 1},
		{Name: "order", Tag: "v1", Next: "payment", Replicas: 4},
		{Name: "payment", Tag: "v1", Next: "stock", Replicas: 2},
		{Name: "stock", Tag: "v1", Replicas: 2},
	}}
}

// withEditedService returns a copy in which one service is changed.
func (m manifests) withEditedService(name string, change func(*service)) manifests {
	m.Services = slices.Clone(m.Services)
	change(&m.Services[slices.IndexFunc(m.Services, func(s service) bool { return s.Name == name })])
	return m
}

// withTag returns a copy in which the services have another image.
func (m manifests) withTag(tag string, services ...string) manifests {
	for _, name := range services {
		m = m.withEditedService(name, func(s *service) { s.Tag = tag })
	}
	return m
}

// sharedManifests has the objects that the chart of the services does not create.
const sharedManifests = `---
apiVersion: v1
kind: ConfigMap
metadata: {name: settings}
data: {SETTING: %q}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: order}
spec:
  minAvailable: 3
  selector:
    matchLabels: {app: order}
`

// serviceChart returns the folder of the chart that "helm create" has written.
func (s *shop) serviceChart() string { return filepath.Join(s.Dir, "app") }

func (s service) chartValues(t *testing.T) string {
	t.Helper()
	file, err := template.ParseFiles("testdata/values.yaml")
	must(t, err)
	var text strings.Builder
	must(t, file.Execute(&text, s))
	return text.String()
}

// render returns the manifests as text. Each service is a release of the chart.
func (s *shop) render(m manifests) string {
	s.t.Helper()
	parts := []string{fmt.Sprintf(sharedManifests, m.Setting)}
	for _, service := range m.Services {
		if s.rendered[service] == "" {
			s.rendered[service] = s.MustRun(service.chartValues(s.t), "helm", "template", service.Name, s.serviceChart(), "-f", "-",
				"-s", "templates/serviceaccount.yaml", "-s", "templates/service.yaml", "-s", "templates/deployment.yaml")
		}
		text := s.rendered[service]
		if service.IsPaused { // the chart has no value for it
			text = strings.Replace(text, "\n  replicas:", "\n  paused: true\n  replicas:", 1)
		}
		parts = append(parts, text)
	}
	return strings.Join(parts, "")
}

// expectedCodeOnPath returns the result of [describeCodeOnPath] for a request that only pods of these manifests handle.
func (m manifests) expectedCodeOnPath() string {
	var hops []traffic.Hop
	for _, s := range m.Services {
		hop := traffic.Hop{Service: s.Name, Tag: s.Tag}
		if s.Name == "order" || s.Name == "payment" {
			hop.Setting = m.Setting
		}
		hops = append(hops, hop)
	}
	return describeCodeOnPath(hops)
}

// describeCodeOnPath describes the images and settings on the path of a request.
func describeCodeOnPath(hops []traffic.Hop) string {
	var parts []string
	for _, hop := range hops {
		parts = append(parts, strings.TrimSuffix(hop.Service+":"+hop.Tag+"+"+hop.Setting, "+"))
	}
	return strings.Join(parts, " ")
}

// Plans of the tests. The waits are short, because no request takes long.
const (
	shortWaits     = "jitter: 100ms, waits: {timeout: 5m, clientTimeout: 1s, quiet: 1s}"
	manualPlan     = "{ramp: {steps: [25, 50], manual: true}, verify: {manual: true}, " + shortWaits + "}"
	manualRampPlan = "{ramp: {steps: [25], manual: true}, " + shortWaits + "}"
	automaticPlan  = "{ramp: {steps: [25], hold: 2s}, verify: {hold: 2s}, " + shortWaits + "}"
)

// channelObject returns a Channel. deployments is a list with commas.
func channelObject(name, deployments, plan string) string {
	return fmt.Sprintf(`---
apiVersion: bluegreen-go.github.io/v1alpha1
kind: Channel
metadata: {name: %s}
spec:
  deployments: [%s]
  collect: %s
  plan: %s
`, name, deployments, collectTime, plan)
}
