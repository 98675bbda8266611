// Package mq is for adapters: it decides which consumer group owns a message. Services use package
// mq/rmq or mq/rmq5.
//
// A subscription has three consumer groups: the base group and one for each colour. [Owner] returns
// the group that owns a message. The result depends only on the stamp that the producer wrote on
// the message and on the migration [History]. It does not depend on the time, on the current
// traffic rules or on the processes that run a group. Published epochs of the history never change,
// so every reader gets the same result at any time, and exactly one group handles the message.
// Draining a colour changes which processes run its group, but not which messages the group owns.
//
// [Follow] keeps the newest history in a process. [Run] keeps the process in the consumer groups
// that [GroupsToRun] returns, and in the groups of lanes that [Lane.RunBy] selects. It joins them
// through a [Driver], an adapter to the client of a broker, such as package mq/rmq. [History.Open]
// and [History.Close] add epochs to a history.
package mq

// Files: owner.go selects the group of a message, and calls.go and context.go run its handler. groups.go lists the
// groups of a process, runner.go joins and leaves them, and preparer.go does the brokers' part of a migration.
