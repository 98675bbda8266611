// Package pullloop implements a member of a RocketMQ consumer group that pulls messages itself.
//
// With [Config.UsesQueueLocks], it pulls a queue only while it holds the broker's lock for the queue.
// Brokers provide these locks for ordered consumers. A lock belongs to a group, a queue and a
// holder, and expires after a minute unless it is renewed. A member that pulls, handles and commits
// only under the lock, and unlocks the queue after its last commit, passes the queue on without
// repeating messages.
//
// An ordered member with new code refers a message that fails to a member with the old code: see referral.go.
//
// A [Loop] has one goroutine that decides which queues the member reads (rebalanceLoop), one for each
// broker that maintains the membership and the locks (maintainBroker), and one for each queue (queueReader). Two
// types without goroutines, clocks and connections make the decisions that prevent repeated
// messages: lease decides whether a message may be begun now, and progress determines the offset up
// to which a queue may be committed.
package pullloop
