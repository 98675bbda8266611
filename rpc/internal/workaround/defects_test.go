package workaround

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// defects contains the code of dubbo-go that causes each defect, by the file of the workaround.
var defects = map[string]struct{ file, code string }{
	"dropped_instance.go": {"registry/servicediscovery/service_instances_changed_listener_impl.go", `instance.GetHost(), revision, err)
		continue`},
	"early_registration.go": {"protocol/triple/server.go", `go func() {
		if runErr := s.triServer.Run(callProtocol, tlsConf); runErr != nil {`},
	"hidden_panic.go": {"proxy/proxy_factory/utils.go", `retErr = perrors.New(err)`},
	"ignored_restart.go": {"registry/directory/directory.go", `dir.markClosingTombstone(instanceKey, removed, "closing-event")
		removed = dir.uncacheInvokerWithKey(instanceKey)`},
	"late_mapping.go": {"registry/servicediscovery/service_discovery_registry.go", `url.String(), err.Error())
		return gxset.NewSet()`},
	"lost_idl_mode.go": {"metadata/info/metadata_info.go", `constant.WeightKey,
		constant.ReleaseKey)`},
	"lost_reply.go": {"protocol/dubbo/dubbo_invoker.go", `if activeNumber == 0 {
		exchangeClientMap.Delete(di.GetURL().Location)
		client.Close()`},
	"lost_tag.go": {"registry/nacos/service_discovery.go", `Healthy: true,
		Metadata: metadata,
		GroupName: n.group,
		})`},
	"lost_mapping.go": {"metadata/report/nacos/report.go", `if oldVal != "" {`},
	"nacos_outage.go": {"registry/nacos/registry.go", `ac.lastAvailable = err == nil`},
	"nil_invoker.go": {"cluster/cluster/failfast/cluster_invoker.go", `ivk := invoker.DoSelect(loadbalance, invocation, invokers, nil)
		return ivk.Invoke(ctx, invocation)`},
	"open_connection.go": {"protocol/triple/client.go", `// There is no need to release resources right now.`},
	"shared_invocation.go": {"cluster/cluster/forking/cluster_invoker.go", `go func(k protocolbase.Invoker) {
		result := k.Invoke(ctx, invocation)`},
	"shared_reply.go": {"cluster/cluster/forking/cluster_invoker.go", `result := k.Invoke(ctx, invocation)
		if err := resultQ.Put(result); err != nil {`},
	"short_shutdown.go": {"graceful_shutdown/shutdown.go", `shutdown.RejectRequest.Store(true)
		waitingConsumerProcessedTimeout(shutdown)
		}`},
	"silent_stream_end.go": {"protocol/triple/triple_protocol/client_stream.go", `type BidiStreamForClient struct {
		conn StreamingClientConn
		// Error from client construction. If non-nil, return for all calls.
		err error
		}`},
	"stale_hash_ring.go": {"cluster/loadbalance/consistenthashing/loadbalance.go", `b, err := json.Marshal(invoker)`},
	"stuck_loader.go": {"loader.go", `watcher.watcherWg.Add(1)
		gr.GoSafely(&watcher.watcherWg,`},
	"unpublished_metadata.go": {"registry/servicediscovery/service_discovery_registry.go", `PublishAppMetadata(metaInfo.App, metaInfo.Revision, metaInfo)
		if err != nil {
		return err`},
	"unsent_call.go": {"cluster/cluster/failover/cluster_invoker.go", `Err: perrors.Errorf("Failed to invoke the method %s of the service %s .No provider is available`},
	"weight_reconnect.go": {"registry/directory/directory.go",
		`if common.GetCompareURLEqualFunc()(newUrl, cacheInvoker.(protocolbase.Invoker).GetURL()) {`},
}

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
		if file == "doc.go" || strings.HasSuffix(file, "_test.go") {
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
