//go:build linux

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/bluegreen-go/bluegreen/controller/e2e/internal/cluster"
)

// TestAPIServerAcceptsTheManifestsOfTheManual checks the manifests for releases without the controller.
func TestAPIServerAcceptsTheManifestsOfTheManual(t *testing.T) {
	skipUnlessEnabled(t)
	c := cluster.Start(t, nil)
	create := func(manifests string) (string, error) {
		return c.Run(manifests, "kubectl", "create", "--dry-run=server", "--validate=strict", "-f", "-")
	}
	read := func(file string) string {
		text, err := os.ReadFile(file)
		must(t, err)
		return string(text)
	}

	files, err := filepath.Glob(repositoryRoot + "/deploy/kubernetes/*.yaml")
	must(t, err)
	objects := 0
	for _, file := range append(files, repositoryRoot+"/deploy/edge/ingress.yaml", repositoryRoot+"/examples/greeter/kubernetes.yaml") {
		if filepath.Base(file) == "kustomization.yaml" {
			continue // only kubectl reads it
		}
		out, err := create(read(file))
		if err != nil {
			t.Errorf("%s: %v", file, err)
		}
		objects += strings.Count(out, "(server dry run)")
	}
	if objects < 15 {
		t.Errorf("got %d accepted objects, want at least 15", objects)
	}

	// kubectl alone accepts each of these faults.
	blue := read(repositoryRoot + "/deploy/kubernetes/order-blue.yaml")
	for field, fault := range map[string][2]string{
		"spec.template.metadata.labels": {"labels: {app: order, color: blue, channel: checkout, version:", "labels: {app: orders, color: blue, channel: checkout, version:"},
		"Probe.periodSeconds":           {"periodSeconds: 10", "periodSeconds: -1"},
		"volumeMounts[0].name":          {"{name: cache, mountPath", "{name: cash, mountPath"},
		"spec.maxReplicas":              {"maxReplicas: 12", "maxReplicas: 1"},
	} {
		if out, err := create(strings.Replace(blue, fault[0], fault[1], 1)); err == nil || !strings.Contains(out, field) {
			t.Errorf("with %q: got %v and %q, want an error in the field %s", fault[1], err, out, field)
		}
	}
}
