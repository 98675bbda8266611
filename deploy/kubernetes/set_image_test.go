package kubernetes

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/client-go/util/jsonpath"
)

// TestMain lets the test binary stand in for kubectl.
func TestMain(m *testing.M) {
	if filepath.Base(os.Args[0]) != "kubectl" {
		os.Exit(m.Run())
	}
	if err := fakeKubectl(os.Args[1:]); err != nil {
		fmt.Fprintln(os.Stderr, "kubectl:", err)
		os.Exit(1)
	}
}

// fakeKubectl gets or patches a Deployment in a file: VERB deployment/NAME -n FOLDER FLAG VALUE.
func fakeKubectl(args []string) error {
	if len(args) != 6 || args[2] != "-n" {
		return fmt.Errorf("unexpected arguments %q", args)
	}
	file := filepath.Join(args[3], strings.TrimPrefix(args[1], "deployment/"))
	raw, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	if args[0] == "patch" {
		if raw, err = strategicpatch.StrategicMergePatch(raw, []byte(args[5]), appsv1.Deployment{}); err != nil {
			return err
		}
		return os.WriteFile(file, raw, 0o600)
	}
	var data any
	path := jsonpath.New("output").AllowMissingKeys(true)
	if err := errors.Join(json.Unmarshal(raw, &data), path.Parse(strings.TrimPrefix(args[5], "jsonpath="))); err != nil {
		return err
	}
	return path.Execute(os.Stdout, data)
}

// fakeCluster has blue Deployments, and runs set-image.sh on them.
type fakeCluster struct {
	t             *testing.T
	dir           string
	imageRegistry string
	lastFence     int
}

func newFakeCluster(t *testing.T) *fakeCluster {
	t.Helper()
	c := &fakeCluster{t: t, dir: t.TempDir(), imageRegistry: "r.example"}
	self, err := os.Executable()
	err = errors.Join(err, os.Symlink(self, filepath.Join(c.dir, "kubectl")),
		os.WriteFile(filepath.Join(c.dir, "bluegreen"), []byte("#!/bin/sh\n[ \"$1\" = fence ] && [ \"$BLUE_GREEN_FENCE\" != outdated ]\n"), 0o700))
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// addDeployment stores a copy of order-blue.yaml with 3 replicas for a service. The tag is also its version.
func (c *fakeCluster) addDeployment(service, image, tag string, edits ...func(*appsv1.DeploymentSpec)) {
	c.t.Helper()
	raw, err := os.ReadFile("order-blue.yaml")
	if err != nil {
		c.t.Fatal(err)
	}
	d := decodeManifest(c.t, service, []byte(strings.ReplaceAll(string(raw), "order", service)))[0].(*appsv1.Deployment)
	d.Spec.Replicas, d.Spec.Template.Labels["version"], d.Spec.Template.Spec.Containers[0].Image = new(int32(3)), tag, image+":"+tag
	for _, edit := range edits {
		edit(&d.Spec)
	}
	raw, err = json.Marshal(d)
	if err := errors.Join(err, os.WriteFile(filepath.Join(c.dir, d.Name), raw, 0o600)); err != nil {
		c.t.Fatal(err)
	}
}

func (c *fakeCluster) getDeployment(service string) (d appsv1.Deployment) {
	c.t.Helper()
	raw, err := os.ReadFile(filepath.Join(c.dir, service+"-blue"))
	if err := errors.Join(err, json.Unmarshal(raw, &d)); err != nil {
		c.t.Fatal(err)
	}
	return d
}

// deploy runs the script for the release r1 of order, with v1 as OLD. The variables, given without
// the prefix BLUE_GREEN_, have priority.
func (c *fakeCluster) deploy(version string, variables ...string) error {
	c.lastFence++
	cmd := exec.CommandContext(c.t.Context(), "./set-image.sh", c.imageRegistry, version, "v1", "-n", c.dir)
	if version == "" { // the plan has deploy.versions
		cmd.Args = slices.Delete(cmd.Args, 2, 4)
	}
	cmd.Env = []string{"PATH=" + c.dir + ":" + os.Getenv("PATH")}
	for _, v := range append([]string{"COLOR=blue", "RELEASE=r1", "SERVICES=order", "FENCE=" + strconv.Itoa(c.lastFence)}, variables...) {
		cmd.Env = append(cmd.Env, "BLUE_GREEN_"+v)
	}
	if out, err := cmd.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func (c *fakeCluster) mustDeploy(version string, variables ...string) {
	c.t.Helper()
	if err := c.deploy(version, variables...); err != nil {
		c.t.Fatal(err)
	}
}

// checkDeployment compares the replicas, the label version and the images of a service's Deployment.
func (c *fakeCluster) checkDeployment(service, want string) {
	c.t.Helper()
	d := c.getDeployment(service)
	got := fmt.Sprint(*d.Spec.Replicas, " ", d.Spec.Template.Labels["version"])
	for _, container := range d.Spec.Template.Spec.Containers {
		got += " " + container.Image
	}
	if got != want {
		c.t.Errorf("%s: got %q, want %q", service, got, want)
	}
}

func TestSetImageRestoresTheImageOfEachServiceAfterARetry(t *testing.T) {
	c := newFakeCluster(t)
	c.addDeployment("order", "r.example/order", "v1")
	c.addDeployment("payment", "other.example/pay", "v7")
	for range 2 {
		c.mustDeploy("v8", "SERVICES=order payment")
	}
	c.checkDeployment("order", "3 v8 r.example/order:v8")
	c.checkDeployment("payment", "3 v8 r.example/payment:v8")
	c.mustDeploy("v8", "SERVICES=order payment", "RESTORE=true", "VERSIONS=order v1\npayment v7")
	c.checkDeployment("order", "3 v1 r.example/order:v1")
	c.checkDeployment("payment", "3 v7 other.example/pay:v7")
}

func TestSetImageRestoresTheCodeFromBeforeAReplacedRelease(t *testing.T) {
	c := newFakeCluster(t)
	c.addDeployment("order", "r.example/order", "v5")
	c.mustDeploy("v6")
	c.mustDeploy("v6-fixed", "RELEASE=r2")
	c.mustDeploy("v6-fixed", "RELEASE=r2", "RESTORE=true", "VERSIONS=order v5")
	c.checkDeployment("order", "3 v5 r.example/order:v5")
}

func TestSetImageRestoresWithoutAnnotations(t *testing.T) {
	c := newFakeCluster(t)
	c.addDeployment("order", "r.example/order", "v8")
	c.addDeployment("payment", "r.example/payment", "v7")
	c.mustDeploy("v8", "SERVICES=order payment", "RESTORE=true")
	c.checkDeployment("order", "3 v1 r.example/order:v1")
	c.checkDeployment("payment", "3 v7 r.example/payment:v7")
}

func TestSetImageRestartsUnchangedCode(t *testing.T) {
	c := newFakeCluster(t)
	c.addDeployment("order", "r.example/order", "v1")
	for range 2 {
		before := c.getDeployment("order").Spec.Template
		c.mustDeploy("v1")
		if after := c.getDeployment("order").Spec.Template; after.String() == before.String() {
			t.Error("the pod template is unchanged, so no pod restarts")
		}
	}
}

func TestSetImageKeepsTheNameOfAnImage(t *testing.T) {
	c := newFakeCluster(t)
	c.imageRegistry = "-"
	c.addDeployment("order", "r.example:5000/team/orders", "v1")
	c.mustDeploy("v2")
	c.checkDeployment("order", "3 v2 r.example:5000/team/orders:v2")
}

func TestSetImageFindsTheContainerOfTheService(t *testing.T) {
	color := []corev1.EnvVar{{Name: "BLUE_GREEN_COLOR", Value: "blue"}}
	for name, tt := range map[string]struct {
		containers []corev1.Container
		want       string
		isRefused  bool
	}{
		"the only one": {containers: []corev1.Container{{Name: "app", Image: "a"}}, want: "3 v2 r.example/order:v2"},
		"by its name":  {containers: []corev1.Container{{Name: "proxy", Image: "p", Env: color}, {Name: "order", Image: "a"}}, want: "3 v2 p r.example/order:v2"},
		"by colour":    {containers: []corev1.Container{{Name: "app", Image: "a", Env: color}, {Name: "proxy", Image: "p"}}, want: "3 v2 r.example/order:v2 p"},
		"ambiguous":    {containers: []corev1.Container{{Name: "app", Image: "a"}, {Name: "proxy", Image: "p"}}, want: "3 v1 a p", isRefused: true},
	} {
		t.Run(name, func(t *testing.T) {
			c := newFakeCluster(t)
			c.addDeployment("order", "", "v1", func(d *appsv1.DeploymentSpec) { d.Template.Spec.Containers = tt.containers })
			if err := c.deploy("v2"); (err != nil) != tt.isRefused {
				t.Errorf("got the error %v, want one: %v", err, tt.isRefused)
			}
			c.checkDeployment("order", tt.want)
		})
	}
}

func TestSetImageUpdatesALiteralVersion(t *testing.T) {
	c := newFakeCluster(t)
	c.addDeployment("order", "r.example/order", "v1", func(d *appsv1.DeploymentSpec) {
		d.Template.Spec.Containers[0].Env = []corev1.EnvVar{{Name: "BLUE_GREEN_VERSION", Value: "v1"}}
	})
	c.mustDeploy("v2")
	if got := c.getDeployment("order").Spec.Template.Spec.Containers[0].Env; len(got) != 1 || got[0].Value != "v2" {
		t.Errorf("got the variables %v, want the version v2", got)
	}
}

func TestSetImageAddsAndRemovesServices(t *testing.T) {
	c := newFakeCluster(t)
	c.addDeployment("coupons", "r.example/coupons", "v4")
	c.addDeployment("points", "r.example/points", "v0", func(d *appsv1.DeploymentSpec) { *d.Replicas = 0 })
	for range 2 {
		c.mustDeploy("v2", "SERVICES=points", "ADD=points", "REMOVE=coupons")
	}
	c.checkDeployment("coupons", "0 v4 r.example/coupons:v4")
	c.checkDeployment("points", "1 v2 r.example/points:v2")
	c.mustDeploy("v2", "SERVICES=coupons", "ADD=coupons", "REMOVE=points", "RESTORE=true")
	c.checkDeployment("coupons", "3 v4 r.example/coupons:v4")
	c.checkDeployment("points", "0 v2 r.example/points:v2")
}

func TestSetImageChangesNothingIfTheDeploymentIsOutdated(t *testing.T) {
	c := newFakeCluster(t)
	c.addDeployment("order", "r.example/order", "v1")
	for _, variables := range [][]string{{"FENCE=outdated"}, {"FENCE=outdated", "SERVICES=", "REMOVE=order"}} {
		if err := c.deploy("v2", variables...); err == nil {
			t.Errorf("%q: got no error", variables)
		}
		c.checkDeployment("order", "3 v1 r.example/order:v1")
	}
}

func TestSetImageGivesEachServiceItsVersion(t *testing.T) {
	c := newFakeCluster(t)
	c.addDeployment("order", "r.example/order", "1.9")
	c.addDeployment("payment", "r.example/payment", "v7")
	c.mustDeploy("", "SERVICES=order payment", "VERSIONS=order 1.10\npayment v8")
	c.mustDeploy("", "RELEASE=fix", "VERSIONS=order 1.11")
	c.checkDeployment("order", "3 1.11 r.example/order:1.11")
	c.checkDeployment("payment", "3 v8 r.example/payment:v8")
	c.mustDeploy("", "RELEASE=fix", "SERVICES=order payment", "RESTORE=true", "VERSIONS=order 1.9\npayment v7")
	c.checkDeployment("order", "3 1.9 r.example/order:1.9")
	c.checkDeployment("payment", "3 v7 r.example/payment:v7")
	for _, versions := range []string{"VERSIONS=", `VERSIONS=order 1","a":"b`} {
		if err := c.deploy("", versions); err == nil {
			t.Errorf("%s: got no error", versions)
		}
	}
}
