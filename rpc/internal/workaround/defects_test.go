package workaround

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// defects contains the code of dubbo-go that causes each defect, by the file of the workaround.
var defects = map[string]struct{ file, code string }{
	"early_registration.go": {"protocol/triple/triple_protocol/server.go", `go func() {
		if runErr := s.run(callProtocol, tlsConf, epoch); runErr != nil {`},
	"hidden_panic.go":    {"proxy/proxy_factory/utils.go", `retErr = errors.New(err)`},
	"ignored_restart.go": {"registry/directory/directory.go", `return old != "" && cur != "" && old != cur`},
	"late_mapping.go": {"registry/servicediscovery/service_discovery_registry.go", `url.String(), err.Error())
		return gxset.NewSet()`},
	"lost_idl_mode.go": {"metadata/info/metadata_info.go", `constant.WeightKey,
		constant.ReleaseKey)`},
	"lost_reply.go": {"protocol/dubbo/dubbo_invoker.go", `if activeNumber == 0 {
		exchangeClientMap.Delete(exchangeCacheKey(di.GetURL()))
		client.Close()`},
	"lost_tag.go": {"registry/nacos/service_discovery.go", `Healthy: true,
		Metadata: metadata,
		GroupName: n.group,
		})`},
	"lost_mapping.go": {"metadata/report/nacos/report.go", `if oldVal != "" {`},
	"nacos_outage.go": {"registry/nacos/registry.go", `ac.lastAvailable = err == nil`},
	"shared_reply.go": {"cluster/cluster/failback/cluster_invoker.go", `res := retryInvoker.Invoke(ctx, retryTask.invocation)`},
	"short_shutdown.go": {"graceful_shutdown/shutdown.go", `shutdown.RejectRequest.Store(true)
		waitingConsumerProcessedTimeout(shutdown)
		}`},
	"single_hash_ring.go": {"cluster/loadbalance/consistenthashing/loadbalance.go", `key := invokers[0].GetURL().ServiceKey() + "." + methodName`},
	"unpublished_metadata.go": {"registry/servicediscovery/service_discovery_registry.go", `PublishAppMetadata(snapshot.App, snapshot.Revision, &snapshot); err != nil {
		return err`},
	"unsent_call.go":      {"cluster/cluster/failfast/cluster_invoker.go", `return &result.RPCResult{Err: errors.New("invoker is nil")}`},
	"weight_reconnect.go": {"registry/directory/directory.go", `oldURL != nil && common.GetCompareURLEqualFunc()(url, oldURL) {`},
}

// forPeers lists the workarounds for a defect that only peers with an earlier version of dubbo-go have.
var forPeers = []string{"dropped_instance.go"}

// This test fails if another version of dubbo-go has changed the code of a defect. Read the first
// lines of the workaround's file, and check whether it can go.
func TestDubboStillHasTheDefects(t *testing.T) {
	out, err := exec.Command("go", "list", "-m", "-f", "{{.Dir}}", "dubbo.apache.org/dubbo-go/v3").Output()
	if err != nil {
		t.Fatal(err)
	}
	for workaround, d := range defects {
		source, err := os.ReadFile(filepath.Join(strings.TrimSpace(string(out)), filepath.FromSlash(d.file)))
		if err != nil {
			t.Errorf("%s: %v", workaround, err)
			continue
		}
		if !strings.Contains(oneLine(string(source)), oneLine(d.code)) {
			t.Errorf("%s may be obsolete: %s of dubbo-go no longer contains %q", workaround, d.file, d.code)
		}
	}
}

// oneLine replaces each sequence of white space with one space.
func oneLine(code string) string { return strings.Join(strings.Fields(code), " ") }

func TestEachFileHasItsDefect(t *testing.T) {
	files, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	found := 0
	for _, file := range files {
		if file == "doc.go" || slices.Contains(forPeers, file) || strings.HasSuffix(file, "_test.go") {
			continue
		}
		found++
		if _, known := defects[file]; !known {
			t.Errorf("%s has no entry in defects", file)
		}
	}
	if found != len(defects) {
		t.Errorf("%d files, but %d defects", found, len(defects))
	}
}
