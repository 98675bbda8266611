package rocketmqconformance

import (
	"fmt"
	"math/rand/v2"
	"testing"
	"time"
)

// Target is the tested RocketMQ: a name server and one broker. The broker must create consumer
// groups automatically, which is the default of RocketMQ, and support SQL92 selectors
// (enablePropertyFilter=true).
type Target struct {
	// NameServer is the name server's address as IPv4:port. Broker is the broker's address.
	NameServer, Broker string
	// FirstDelay is the duration of delay level 1. Zero stands for 1 s, as in RocketMQ.
	FirstDelay time.Duration
	// Checks is the number of checks of a transaction before its message is dropped
	// (transactionCheckMax). Zero stands for 15, as in RocketMQ. The suite takes long unless this
	// number is low and the interval between checks is short.
	Checks int
}

// Run runs the whole suite with parallel tests. It creates topics and groups with the prefix
// "conf-".
func Run(t *testing.T, target Target) {
	t.Helper()
	if target.NameServer == "" || target.Broker == "" {
		t.Fatal("Target.NameServer and Target.Broker are required")
	}
	if target.FirstDelay <= 0 {
		target.FirstDelay = time.Second
	}
	if target.Checks <= 0 {
		target.Checks = 15
	}
	s := &suite{Target: target, runID: fmt.Sprintf("%08x", rand.Uint32())}
	for name, test := range s.tests() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t)
		})
	}
}

type suite struct {
	Target
	runID string
}

func (s *suite) tests() map[string]func(*testing.T) {
	return map[string]func(*testing.T){
		"send and receive":                       s.testSendAndReceive,
		"all send modes":                         s.testSendModes,
		"tags":                                   s.testTagFilter,
		"delayed":                                s.testDelayedMessages,
		"retries":                                s.testRetries,
		"retry topic with too few queues":        s.testRetryQueues,
		"long names":                             s.testLongNames,
		"dead letters":                           s.testDeadLetters,
		"transactions":                           s.testTransactions,
		"transaction results":                    s.testTransactionResults,
		"replies":                                s.testReplies,
		"orderly":                                s.testOrderedConsumer,
		"two members":                            s.testTwoMembersShareQueues,
		"groups":                                 s.testGroupSettings,
		"subscribers":                            s.testGroupSubscriptions,
		"progress":                               s.testConsumerProgress,
		"move offsets":                           s.testResetOffsets,
		"delay offsets":                          s.testDelayOffsets,
		"high delay level":                       s.testHighDelayLevel,
		"group attributes":                       s.testGroupAttributes,
		"keys":                                   s.testQueryByKey,
		"permissions":                            s.testTopicPermissions,
		"route":                                  s.testRoute,
		"offsets":                                s.testOffsets,
		"group without committed offsets":        s.testMissingOffsets,
		"offset search by time":                  s.testSearchOffsetByTime,
		"pull":                                   s.testPull,
		"pull waits":                             s.testLongPoll,
		"selectors":                              s.testSQLSelectors,
		"pull outside the queue":                 s.testPullOutOfRange,
		"commit with a pull":                     s.testPullCommitsOffset,
		"pull without a registered subscription": s.testPullWithoutSubscription,
		"members":                                s.testGroupMembers,
		"unregister":                             s.testUnregister,
		"queue locks":                            s.testQueueLocks,
		"send refused":                           s.testInvalidSends,
		"queues added":                           s.testAddedQueues,
		"missing topics and groups":              s.testMissingTopicsAndGroups,
		"properties":                             s.testBrokerProperties,
		"unusual requests":                       s.testUnusualRequests,
	}
}

// uniqueName returns a name that is unique to this run.
func (s *suite) uniqueName(what string) string { return "conf-" + s.runID + "-" + what }
