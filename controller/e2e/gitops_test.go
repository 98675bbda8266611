//go:build linux

package e2e

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	kstatus "github.com/fluxcd/cli-utils/pkg/kstatus/status"
	"github.com/fluxcd/pkg/runtime/cel"
	lua "github.com/yuin/gopher-lua"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/bluegreen-go/bluegreen/controller/internal/v1alpha1"
)

// verdict is the result of a health check, in the words of Argo CD.
type verdict string

const (
	healthy     verdict = "Healthy"
	progressing verdict = "Progressing"
	degraded    verdict = "Degraded"
)

func readRecipe(t *testing.T, name string, into any) {
	t.Helper()
	text, err := os.ReadFile(repositoryRoot + "/deploy/gitops/" + name)
	must(t, err)
	must(t, yaml.Unmarshal(text, into))
}

// judgeLikeArgo runs the script of the recipe with the interpreter of Argo CD, which has no string library.
// Argo CD starts the next wave and the PostSync hooks when all objects are healthy.
func judgeLikeArgo(t *testing.T, o *unstructured.Unstructured) verdict {
	t.Helper()
	var recipe corev1.ConfigMap
	readRecipe(t, "argocd-cm.yaml", &recipe)
	vm := lua.NewState(lua.Options{SkipOpenLibs: true})
	defer vm.Close()
	lua.OpenBase(vm)
	vm.SetGlobal("obj", toLua(vm, o.Object))
	must(t, vm.DoString(recipe.Data["resource.customizations.health."+o.GroupVersionKind().Group+"_"+o.GetKind()]))
	return verdict(vm.GetField(vm.Get(-1), "status").String())
}

func toLua(vm *lua.LState, value any) lua.LValue {
	table := vm.NewTable()
	switch v := value.(type) {
	case string:
		return lua.LString(v)
	case bool:
		return lua.LBool(v)
	case int64:
		return lua.LNumber(v)
	case []any:
		for _, item := range v {
			table.Append(toLua(vm, item))
		}
	case map[string]any:
		for key, item := range v {
			table.RawSetString(key, toLua(vm, item))
		}
	default:
		return lua.LNil
	}
	return table
}

// judgeLikeFlux uses the libraries of Flux: the recipe that waits for a Deployment, and otherwise kstatus. Helm and
// Kustomizations without an expression judge a Channel in that way.
func judgeLikeFlux(t *testing.T, o *unstructured.Unstructured) verdict {
	t.Helper()
	result, err := kstatus.Compute(o)
	for _, check := range readFluxRecipe(t, "flux-wait.yaml") {
		if check.Kind == "Deployment" && o.GetKind() == check.Kind {
			evaluator, parseErr := cel.NewStatusEvaluator(&check.HealthCheckExpressions)
			must(t, parseErr)
			result, err = evaluator.Evaluate(t.Context(), o)
		}
	}
	must(t, err)
	return map[kstatus.Status]verdict{kstatus.CurrentStatus: healthy, kstatus.InProgressStatus: progressing, kstatus.FailedStatus: degraded}[result.Status]
}

// checkVerdicts returns an error unless Argo CD and Flux have the verdict on the object.
func (s *shop) checkVerdicts(apiVersion, kind, name string, want verdict) error {
	s.t.Helper()
	o := &unstructured.Unstructured{Object: map[string]any{"apiVersion": apiVersion, "kind": kind}}
	must(s.t, s.Client.Get(s.t.Context(), client.ObjectKey{Namespace: namespace, Name: name}, o))
	if argo, flux := judgeLikeArgo(s.t, o), judgeLikeFlux(s.t, o); argo != want || flux != want {
		return fmt.Errorf("%s %s: got %s from Argo CD and %s from Flux, want %s; its status is %v", kind, name, argo, flux, want, o.Object["status"])
	}
	return nil
}

// awaitVerdicts waits until Argo CD and Flux have the verdict on a Deployment and on the Channel.
func (s *shop) awaitVerdicts(deployment string, want verdict) {
	s.t.Helper()
	s.Await("the GitOps tools have the right verdict", func() error {
		return errors.Join(s.checkVerdicts("apps/v1", "Deployment", deployment, want), s.checkVerdicts(v1alpha1.Group+"/v1alpha1", "Channel", channelName, want))
	})
}

func TestPipelinesWaitForTheReleaseAndFailWithIt(t *testing.T) {
	skipUnlessSoak(t)
	v1 := initialManifests()
	v2 := v1.withTag("v2", "order")
	s := startShop(t, v1)
	s.installChart("--set", "panel.enabled=false,metrics.enabled=false")
	s.timeline, s.appliedCode[v2.expectedCodeOnPath()] = startTimeline(s), true
	recipe := channelObject(channelName, "order, payment, stock", automaticPlan) + `  syncID: "{{ .Release.Revision }}"`
	must(t, os.WriteFile(filepath.Join(s.serviceChart(), "templates", "channel.yaml"), []byte(recipe), 0o600))
	upgrade := func(m manifests, timeout, wantState string) error {
		_, err := s.Run(m.Services[1].chartValues(t), "helm", "upgrade", "order", s.serviceChart(), "-n", namespace, "-f", "-",
			"--force-conflicts", "--wait", "--timeout", timeout)
		s.announce(fmt.Sprint("helm has ended with the error ", err))
		if got := s.kubectl("get", "channel", channelName, "-o", "jsonpath={.status.phase}/{.status.state}"); got != wantState {
			t.Errorf("helm has ended in the state %s, want %s", got, wantState)
		}
		return err
	}
	// Helm skips only the Deployments that are paused when its wait begins, so kubectl waits for the adoption.
	s.MustRun(v1.Services[1].chartValues(t), "helm", "install", "order", s.serviceChart(), "-n", namespace, "-f", "-", "--take-ownership", "--force-conflicts")
	s.kubectl("wait", "channel", channelName, "--for=condition=Reconciling=false", "--timeout=5m")
	must(t, upgrade(v1, "6m", "Idle/"))
	if upgrade(v1.withTag("missing", "order"), "90s", "Deploying/failed") == nil {
		t.Error("helm has succeeded with an image that does not exist")
	}
	s.awaitVerdicts("order", degraded)
	s.kubectl("patch", "channel", channelName, "--type=merge", "-p", `{"spec": {"syncID": "kubectl"}}`)
	s.kubectl("wait", "channel", channelName, "--for=condition=Reconciling=false", "--timeout=5m")
	if _, err := s.Run("", "kubectl", "wait", "-n", namespace, "channel", channelName, "--for=condition=Ready", "--timeout=0"); err == nil {
		t.Error("kubectl wait has succeeded with an image that does not exist")
	}
	must(t, s.checkVerdicts("apps/v1", "Deployment", "stock", healthy))
	must(t, upgrade(v2, "6m", "Idle/completed"))
	s.awaitVerdicts("order", healthy)
	s.kubectl("wait", "channel", channelName, "--for=condition=Ready", "--timeout=0")

	s.announce("a change that no controller has seen")
	s.upgradeChart("controller.replicas=0", 0)
	s.kubectl("set", "image", "deployment/order", "app=registry.example.com/shop:v3")
	s.kubectl("patch", "channel", channelName, "--type=merge", "-p", `{"spec": {"syncID": "next"}}`)
	s.kubectlApply(channelObject("new", "gateway", "{}"))
	s.awaitServed(v2)
	s.awaitVerdicts("order", progressing)
	must(t, s.checkVerdicts(v1alpha1.Group+"/v1alpha1", "Channel", "new", progressing))
}
