// Package pullloop implements a member of a RocketMQ consumer group that pulls messages itself. It
// pulls a queue only while it holds the broker's lock for the queue.
//
// Brokers provide these locks for ordered consumers of the Java client. A lock belongs to a group,
// a queue and a client, and expires after a minute unless it is renewed. A member that pulls,
// handles and commits only under the lock, and unlocks the queue after its last commit, passes the
// queue on without repeating messages. The push consumer of rocketmq-client-go uses the locks only
// for ordered consumption.
//
// A [Loop] has one goroutine that decides which queues the member reads (steer), one that maintains
// the membership and the locks (keep), and one for each queue (line). Two types without goroutines,
// clocks and connections make the decisions that prevent repeated messages: lease decides whether a
// message may be begun now, and progress determines the offset up to which a queue may be
// committed.
package pullloop
