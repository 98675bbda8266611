package kubernetes

import (
	"os"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	autoscalingv2 "k8s.io/api/autoscaling/v2"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	policyv1 "k8s.io/api/policy/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
)

// TestManifestsDifferOnlyInColor checks that the manifests of a service differ only in the colour.
func TestManifestsDifferOnlyInColor(t *testing.T) {
	read := func(color, other string) string {
		raw, err := os.ReadFile("order-" + color + ".yaml")
		if err != nil {
			t.Fatal(err)
		}
		text := strings.ReplaceAll(string(raw), "bluegreen", "BG")
		return strings.NewReplacer(color, "COLOR", other, "OTHER").Replace(text)
	}
	if read("blue", "green") != read("green", "blue") {
		t.Error("order-blue.yaml and order-green.yaml differ in more than the colour")
	}
}

// TestEachColorHasOwnAutoscalerAndDisruptionBudget checks that each Deployment of a colour has a separate autoscaler and
// disruption budget, which do not affect the pods of the other colour.
func TestEachColorHasOwnAutoscalerAndDisruptionBudget(t *testing.T) {
	all := loadManifests(t)
	deployments := objectsOfType[*appsv1.Deployment](all)
	for _, d := range deployments {
		pods := labels.Set(d.Spec.Template.Labels)
		if got := countSelectorMatch(t, pods, d.Spec.Selector); got != 1 {
			t.Errorf("%s: its selector selects %d of its pods", d.Name, got)
		}
		budgets := 0
		for _, b := range objectsOfType[*policyv1.PodDisruptionBudget](all) {
			budgets += countSelectorMatch(t, pods, b.Spec.Selector)
		}
		if budgets != 1 {
			t.Errorf("%s: %d budgets select its pods, want 1", d.Name, budgets)
		}
		for _, other := range deployments {
			if other != d && countSelectorMatch(t, pods, other.Spec.Selector) != 0 {
				t.Errorf("%s selects the pods of %s", other.Name, d.Name)
			}
		}
		scalers := 0
		for _, h := range objectsOfType[*autoscalingv2.HorizontalPodAutoscaler](all) {
			if h.Spec.ScaleTargetRef.Name == d.Name {
				scalers++
			}
		}
		if coloured := pods["color"] != ""; coloured != (scalers == 1) {
			t.Errorf("%s: %d autoscalers, colour %q", d.Name, scalers, pods["color"])
		}
	}
}

func countSelectorMatch(t *testing.T, pods labels.Set, by *metav1.LabelSelector) int {
	t.Helper()
	s, err := metav1.LabelSelectorAsSelector(by)
	if err != nil {
		t.Fatal(err)
	}
	if s.Matches(pods) {
		return 1
	}
	return 0
}

// TestPodsMeetSDKRequirements checks the requirements of the SDK for a pod.
func TestPodsMeetSDKRequirements(t *testing.T) {
	for _, d := range objectsOfType[*appsv1.Deployment](loadManifests(t)) {
		t.Run(d.Name, func(t *testing.T) {
			pod, c := d.Spec.Template.Spec, d.Spec.Template.Spec.Containers[0]
			env := map[string]string{}
			for _, e := range c.Env {
				env[e.Name] = e.Value
			}
			if got, want := env["BLUE_GREEN_COLOR"], d.Spec.Template.Labels["color"]; got != want {
				t.Errorf("BLUE_GREEN_COLOR is %q, the label %q", got, want)
			}
			if got, want := env["BLUE_GREEN_SERVICE"], d.Spec.Template.Labels["app"]; got != want {
				t.Errorf("BLUE_GREEN_SERVICE is %q, the label %q", got, want)
			}
			for _, dir := range []string{"XDG_CACHE_HOME", "BLUE_GREEN_NACOS_CACHE_DIR"} {
				if !isOnWritableVolume(pod, c, env[dir]) {
					t.Errorf("%s=%q is on no emptyDir, and the root is read-only", dir, env[dir])
				}
			}
			limit, err := time.ParseDuration(env["BLUE_GREEN_STOP_LIMIT"])
			if err != nil {
				t.Fatal(err)
			}
			if c.Lifecycle != nil && c.Lifecycle.PreStop != nil {
				limit += time.Duration(c.Lifecycle.PreStop.Sleep.Seconds) * time.Second
			}
			if grace := time.Duration(*pod.TerminationGracePeriodSeconds) * time.Second; grace < limit+2*time.Second {
				t.Errorf("killed after %v, but may stop for %v", grace, limit)
			}
			for what, got := range map[string]*corev1.Probe{"/readyz": c.ReadinessProbe, "/healthz": c.LivenessProbe} {
				if got == nil || got.HTTPGet == nil || got.HTTPGet.Path != what || got.HTTPGet.Port.StrVal != "health" {
					t.Errorf("the probe of %s is %+v", what, got)
				}
			}
		})
	}
}

// isOnWritableVolume reports whether a directory is on a volume to which the pod can write.
func isOnWritableVolume(pod corev1.PodSpec, c corev1.Container, dir string) bool {
	for _, m := range c.VolumeMounts {
		if dir != m.MountPath && !strings.HasPrefix(dir, m.MountPath+"/") {
			continue
		}
		for _, v := range pod.Volumes {
			if v.Name == m.Name && v.EmptyDir != nil {
				return true
			}
		}
	}
	return false
}

// TestDrainJobArgumentsAndDeadline checks that the command line of the job is valid, and that the job's deadline is
// longer than the wait of the command.
func TestDrainJobArgumentsAndDeadline(t *testing.T) {
	jobs := objectsOfType[*batchv1.Job](loadManifests(t))
	if len(jobs) != 1 {
		t.Fatalf("%d jobs, want 1", len(jobs))
	}
	job := jobs[0]
	c := job.Spec.Template.Spec.Containers[0]
	given := map[string]string{}
	for _, arg := range c.Args {
		name, value, _ := strings.Cut(arg, "=")
		given[name] = value
	}
	for _, name := range []string{"wait", "--drained", "--channel", "--color", "--timeout", "--output"} {
		if _, there := given[name]; !there {
			t.Errorf("%s is not in %q", name, c.Args)
		}
	}
	if got, want := given["--channel"]+"/"+given["--color"], job.Labels["channel"]+"/"+job.Labels["color"]; got != want {
		t.Errorf("it waits for %s, its labels say %s", got, want)
	}
	limit, err := time.ParseDuration(given["--timeout"])
	if err != nil {
		t.Fatal(err)
	}
	if deadline := time.Duration(*job.Spec.ActiveDeadlineSeconds) * time.Second; deadline <= limit {
		t.Errorf("killed after %v, but may wait for %v", deadline, limit)
	}
	for _, e := range c.Env {
		if e.Name == "BLUE_GREEN_NACOS_CACHE_DIR" && !isOnWritableVolume(job.Spec.Template.Spec, c, e.Value) {
			t.Errorf("%s=%q is on no emptyDir, and the root is read-only", e.Name, e.Value)
		}
	}
}
