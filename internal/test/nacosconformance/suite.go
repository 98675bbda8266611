package nacosconformance

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"time"
)

// Run runs the whole suite. Tests that do not disturb the server run first and in parallel. Tests
// that close connections or restart the server then run one after the other.
func Run(t *testing.T, target Target) {
	t.Helper()
	if len(target.Servers) == 0 || target.Admin == nil {
		t.Fatal("the target has no servers or no admin")
	}
	if target.Namespace == "" {
		target.Namespace = "conformance"
	}
	if target.PushDelay == 0 {
		target.PushDelay = 500 * time.Millisecond
	}
	s := &suite{Target: target, runID: fmt.Sprintf("%08x", rand.Uint32())}
	const expiry = "console edits of a batch"
	calm, stormy := s.testsWithoutFaults(), s.testsWithFaults()
	if s.PassTime == nil {
		calm[expiry] = s.testConsoleEditExpiry
	} else { // the test moves the clock, which would disturb other tests
		stormy = slices.Insert(stormy, 0, testCase{expiry, s.testConsoleEditExpiry})
	}
	t.Run("calm", func(t *testing.T) {
		for name, test := range calm {
			t.Run(name, func(t *testing.T) {
				t.Parallel()
				test(t)
			})
		}
	})
	for _, step := range stormy {
		t.Run(step.name, step.test)
	}
}

type testCase struct {
	name string
	test func(*testing.T)
}

func (s *suite) testsWithoutFaults() map[string]func(*testing.T) {
	return map[string]func(*testing.T){
		"config get and publish":            s.testConfigPublish,
		"config missing":                    s.testMissingConfig,
		"config listen":                     s.testConfigListen,
		"config compare and swap":           s.testConfigCompareAndSwap,
		"config search":                     s.testConfigSearch,
		"config namespaces":                 s.testConfigNamespaces,
		"config names":                      s.testConfigNameValidation,
		"register and update":               s.testRegisterAndUpdate,
		"metadata limit":                    s.testMetadataLimit,
		"disabled instance is hidden":       s.testDisabledInstanceIsHidden,
		"weights are exact":                 s.testWeightsAreExact,
		"one instance per connection":       s.testOneInstancePerConnection,
		"two clients, two records":          s.testTwoClientsRegisterSameAddress,
		"batch":                             s.testBatchRegistration,
		"pushes are merged":                 s.testPushesAreMerged,
		"identical update":                  s.testIdenticalUpdateIsNotDelivered,
		"deregister":                        s.testDeregister,
		"client gone":                       s.testClosedClientIsDeregistered,
		"unsubscribe":                       s.testUnsubscribe,
		"groups and namespaces":             s.testGroupAndNamespaceIsolation,
		"empty lists":                       s.testEmptyInstanceLists,
		"service list":                      s.testServiceList,
		"clusters":                          s.testClusterListing,
		"console edit overrides the client": s.testConsoleEditOverridesClient,
		"console edit outlives register":    s.testConsoleEditOutlivesInstance,
		"console ejects":                    s.testConsoleDisablesInstance,
		"silent client is ejected":          s.testSilentClientIsRemoved,
		"HTTP answers":                      s.testHTTPResponses,
	}
}

func (s *suite) testsWithFaults() []testCase {
	return []testCase{
		{"registers again after a disconnect", s.testRegistersAgainAfterDisconnect},
		{"stays disabled after a disconnect", s.testStaysDisabledAfterDisconnect},
		{"update while disconnected", s.testUpdateWhileDisconnected},
		{"listen after a disconnect", s.testListenAfterDisconnect},
		{"restart", s.testServerRestart},
	}
}
