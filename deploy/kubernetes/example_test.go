package kubernetes

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
)

// TestExampleManifests checks that the manifests of the smallest example are the same for both colours.
func TestExampleManifests(t *testing.T) {
	file := filepath.Join("..", "..", "examples", "greeter", "kubernetes.yaml")
	raw, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var specs []string
	for _, o := range decodeManifest(t, file, raw) {
		d := o.(*appsv1.Deployment)
		color := d.Labels["color"]
		if d.Labels["channel"] == "" || d.Spec.Template.Labels["channel"] != d.Labels["channel"] {
			t.Errorf("%s or its pods lack the label channel, which roster.sh selects", d.Name)
		}
		env := map[string]string{}
		for _, e := range d.Spec.Template.Spec.Containers[0].Env {
			env[e.Name] = e.Value
		}
		if env["BLUE_GREEN_VERSION"] != "" || d.Spec.Template.Labels["version"] == "" {
			t.Errorf("%s does not take its version from the label version", d.Name)
		}
		if env["BLUE_GREEN_COLOR"] != color {
			t.Errorf("%s has the colour %q", d.Name, env["BLUE_GREEN_COLOR"])
		}
		limit, err := time.ParseDuration(env["BLUE_GREEN_STOP_LIMIT"])
		if grace := time.Duration(*d.Spec.Template.Spec.TerminationGracePeriodSeconds) * time.Second; err != nil || grace < limit+2*time.Second {
			t.Errorf("%s is killed after %v, but may stop for %v (%v)", d.Name, grace, limit, err)
		}
		spec, err := json.Marshal(d.Spec)
		if err != nil {
			t.Fatal(err)
		}
		specs = append(specs, strings.ReplaceAll(string(spec), color, "COLOR"))
	}
	if len(specs) != 2 || specs[0] != specs[1] {
		t.Errorf("%d deployments, want two that differ in the colour alone:\n%s", len(specs), strings.Join(specs, "\n"))
	}
}
