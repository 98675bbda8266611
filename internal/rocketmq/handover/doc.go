// Package handover migrates message subscriptions from one consumer group to one
// group for each colour, and back, while messages flow.
//
// A [Handover] works on all subscriptions of a channel's services at once. It finds them in the
// reports of the processes. A migration belongs to its group and topic, whichever service has them.
// Call the steps in this order; each step waits until its conditions are met:
//
//   - [Handover.Prepare] creates the coloured groups, with offsets at which they miss no message,
//     and waits until processes run them.
//   - [Handover.Commit] adds an epoch to the migration history ([mq.History]). From this epoch
//     on, messages belong to the group of their colour. No message is lost or handled by two
//     groups, regardless of the time at which each process learns of the epoch.
//   - [Handover.Rekey] does the same for services that have moved to another channel.
//   - [Handover.Retire] returns to one group. New messages belong to the base group again, and a
//     coloured group ends when it has handled all of its messages.
//
// [Handover.Lanes] gives the messages of all lanes their own groups. [Handover.EndLane] ends the
// groups of one lane.
//
// Each step can be called again and continues where the last call ended. If a step waits longer
// than its timeout, it returns a [HeldError] with the blockers: groups, members, queues or
// processes.
package handover
