package kubernetes

import (
	"bytes"
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/client-go/util/jsonpath"
)

// runScript runs a script with a fake program on its PATH. The fake program records its arguments and
// input, and exits with the given code.
func runScript(t *testing.T, env []string, fake, code, script string, args ...string) (called string, err error) {
	t.Helper()
	dir := t.TempDir()
	log := filepath.Join(dir, "log")
	text := "#!/bin/sh\nfor a; do printf '<%s>' \"$a\"; done >>" + log + "\necho >>" + log + "\ncase $* in *--config*) cat >>" + log + " ;; *'get nodes'*) printf '%b' \"$NODES\" ;; *'get deployments'*) echo \"${DEPLOYMENTS-order/blue=3}\" ;; esac\nexit " + code + "\n"
	if err := os.WriteFile(filepath.Join(dir, fake), []byte(text), 0o700); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), script, args...)
	cmd.Env = append(append(os.Environ(), "PATH="+dir+":"+os.Getenv("PATH")), env...)
	out, err := cmd.CombinedOutput()
	raw, _ := os.ReadFile(log)
	t.Logf("%s: %s", script, out)
	return string(raw), err
}

func publishHookEnv(state, blue, green string) []string {
	return []string{
		"BLUE_GREEN_CHANNEL=checkout", "BLUE_GREEN_REVISION=7", "BLUE_GREEN_STATE=" + state,
		"BLUE_GREEN_SHARE_BLUE=" + blue, "BLUE_GREEN_SHARE_GREEN=" + green,
	}
}

// TestRosterScriptPrintsReplicasAndPods checks that the template of the roster prints lines in the format of bluegreen
// --replicas-hook.
func TestRosterScriptPrintsReplicasAndPods(t *testing.T) {
	called, err := runScript(t, []string{`NODES=True\nTrue\n`}, "kubectl", "0", "./roster.sh", "checkout", "-n", "shop")
	if err != nil || !strings.Contains(called, "<--selector><channel=checkout><-n><shop>") {
		t.Fatalf("kubectl was called with %s, %v", called, err)
	}
	template := regexp.MustCompile(`<jsonpath=(.*)>`).FindAllStringSubmatch(called, -1)
	if len(template) != 3 {
		t.Fatalf("want three templates in %s", called)
	}
	if got, want := renderJSONPath(t, template[1][1], nodeList("True", "Unknown")), "True\nUnknown\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := renderJSONPath(t, template[2][1], podList(t)), "alive order order-blue-5d9f-x\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	list := appsv1.DeploymentList{}
	for _, d := range objectsOfType[*appsv1.Deployment](loadManifests(t)) {
		if d.Labels["channel"] == "checkout" {
			n := int32(3)
			d.Spec.Replicas = &n
			list.Items = append(list.Items, *d)
		}
	}
	if got, want := renderJSONPath(t, template[0][1], list), "order/blue=3\norder/green=3\n"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// TestRosterScriptOmitsPodsIfANodeIsNotReady covers pods that were deleted by force and may still run on an
// unreachable node.
func TestRosterScriptOmitsPodsIfANodeIsNotReady(t *testing.T) {
	for name, nodes := range map[string]string{"unreachable": `True\nUnknown\n`, "not ready": `False\n`, "not listed": ""} {
		called, err := runScript(t, []string{"NODES=" + nodes}, "kubectl", "0", "./roster.sh", "checkout")
		if err != nil || !strings.Contains(called, "<deployments>") || strings.Contains(called, "<pods>") {
			t.Errorf("%s: kubectl was called with %s, %v; want deployments, but no pods", name, called, err)
		}
	}
}

func TestRosterFailsIfNoDeploymentHasTheLabel(t *testing.T) {
	if called, err := runScript(t, []string{"DEPLOYMENTS=", `NODES=True\n`}, "kubectl", "0", "./roster.sh", "checkout"); err == nil {
		t.Errorf("got no error; kubectl was called with %s", called)
	}
}

// nodeList returns a node for each status of the condition Ready.
func nodeList(ready ...corev1.ConditionStatus) (list corev1.NodeList) {
	for _, status := range ready {
		list.Items = append(list.Items, corev1.Node{Status: corev1.NodeStatus{Conditions: []corev1.NodeCondition{
			{Type: corev1.NodeMemoryPressure, Status: corev1.ConditionFalse}, {Type: corev1.NodeReady, Status: status},
		}}})
	}
	return list
}

// podList returns one pod of the manifests.
func podList(t *testing.T) (list corev1.PodList) {
	t.Helper()
	for _, d := range objectsOfType[*appsv1.Deployment](loadManifests(t)) {
		if d.Name == "order-blue" {
			pod := corev1.Pod{ObjectMeta: d.Spec.Template.ObjectMeta}
			pod.Name = "order-blue-5d9f-x"
			list.Items = append(list.Items, pod)
		}
	}
	return list
}

// renderJSONPath returns the output of kubectl for objects with a template.
func renderJSONPath(t *testing.T, template string, list any) string {
	t.Helper()
	raw, err := json.Marshal(list)
	if err != nil {
		t.Fatal(err)
	}
	var data any
	if err := json.Unmarshal(raw, &data); err != nil {
		t.Fatal(err)
	}
	path := jsonpath.New("output").AllowMissingKeys(true)
	if err := path.Parse(template); err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	if err := path.Execute(&out, data); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestNginxScriptWritesTrafficSplit(t *testing.T) {
	for _, c := range []struct{ state, blue, green, want string }{
		{"active", "1", "3", "25.00% blue; * green;"},
		{"active", "1", "99999", "0.01% blue; * green;"},
		{"active", "99999", "1", "99.99% blue; * green;"},
		{"active", "0", "1", "* green;"},
		{"active", "1", "0", "* blue;"},
		{"idle", "0", "0", "50.00% blue; * green;"},
	} {
		file := filepath.Join(t.TempDir(), "bluegreen.conf")
		called, err := runScript(t, publishHookEnv(c.state, c.blue, c.green), "nginx", "0", "../edge/nginx.sh", "checkout", file)
		if err != nil || called != "<-t><-q>\n<-s><reload>\n" {
			t.Errorf("%s:%s: nginx was called with %q, %v", c.blue, c.green, called, err)
		}
		raw, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		_, body, _ := strings.Cut(string(raw), "{")
		if got := strings.Join(strings.Fields(strings.TrimSuffix(strings.TrimSpace(body), "}")), " "); got != c.want {
			t.Errorf("%s:%s: got %q, want %q", c.blue, c.green, got, c.want)
		}
	}
}

// TestNginxScriptRestoresFileIfConfigIsRejected checks that the script fails and restores the file if nginx refuses the new one.
func TestNginxScriptRestoresFileIfConfigIsRejected(t *testing.T) {
	file := filepath.Join(t.TempDir(), "bluegreen.conf")
	if err := os.WriteFile(file, []byte("before"), 0o600); err != nil {
		t.Fatal(err)
	}
	called, err := runScript(t, publishHookEnv("active", "1", "1"), "nginx", "1", "../edge/nginx.sh", "checkout", file)
	if err == nil || strings.Contains(called, "reload") {
		t.Errorf("nginx was called with %q, %v; want a failure before the reload", called, err)
	}
	if raw, _ := os.ReadFile(file); string(raw) != "before" {
		t.Errorf("the file says %q", raw)
	}
}

// ingress-nginx uses the total only if it is above 100.
func TestIngressScriptSetsCanaryWeight(t *testing.T) {
	for _, tt := range []struct{ state, blue, green, weight string }{
		{"active", "1", "3", "2500"}, {"active", "1", "0", "10000"}, {"active", "0", "1", "0"}, {"idle", "1", "9", "5000"},
		{"active", "1", "99999", "1"}, {"active", "99999", "1", "9999"},
	} {
		called, err := runScript(t, publishHookEnv(tt.state, tt.blue, tt.green), "kubectl", "0", "../edge/ingress.sh", "checkout", "web-blue", "-n", "shop")
		want := "<annotate><ingress><web-blue><-n><shop><--overwrite><nginx.ingress.kubernetes.io/canary-weight=" + tt.weight + "><nginx.ingress.kubernetes.io/canary-weight-total=10000>\n"
		if err != nil || called != want {
			t.Errorf("kubectl was called with %s, %v; want %s", called, err, want)
		}
	}
}

func TestAPISIXScriptSetsWeightsAndHidesKey(t *testing.T) {
	key := filepath.Join(t.TempDir(), "key")
	if err := os.WriteFile(key, []byte("s3cret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	env := append(publishHookEnv("active", "1", "3"), "APISIX_ADMIN=http://127.0.0.1:9180", "APISIX_KEY_FILE="+key)
	called, err := runScript(t, env, "curl", "0", "../edge/apisix.sh", "checkout", "web")
	if err != nil {
		t.Fatal(err)
	}
	at, config, _ := strings.Cut(called, "\nheader")
	if strings.Contains(at, "s3cret") || !strings.Contains(config, "X-API-KEY: s3cret") {
		t.Errorf("the key is not where it belongs: %s", called)
	}
	body := regexp.MustCompile(`(?s)<--data><(.*)>$`).FindStringSubmatch(strings.TrimSpace(at))
	if body == nil || !json.Valid([]byte(body[1])) || !strings.Contains(body[1], `"upstream_id":"web-blue","weight":1}`) {
		t.Errorf("sent %q", body)
	}
}

// TestEdgeScriptsIgnoreOtherChannels checks that the scripts ignore publishes of other channels.
func TestEdgeScriptsIgnoreOtherChannels(t *testing.T) {
	for script, fake := range map[string]string{"nginx.sh": "nginx", "ingress.sh": "kubectl", "apisix.sh": "curl"} {
		called, err := runScript(t, publishHookEnv("active", "1", "3"), fake, "0", "../edge/"+script, "money", filepath.Join(t.TempDir(), "x"))
		if err != nil || called != "" {
			t.Errorf("%s: called %q, %v", script, called, err)
		}
	}
}
