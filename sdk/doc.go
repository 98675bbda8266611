// Package sdk is for adapters: it defines the traffic rules of a blue-green release, and the
// [Client] that follows them. [Rules.Decide] applies the rules; it is a pure function. Services
// start with the root package, and need only a few names from here, such as [Color] and
// [WithLogger].
//
// A [Channel] is a named list of services that are released together. The instances of each
// service are split permanently into a blue and a green half ([Color]). While a channel is
// active, every request gets its colour once, at its root, and keeps it.
//
// A [Client] loads the rules from a [Source], keeps the last good rules in a file, notifies
// subscribers of changes in order, and reports the state of this process ([Report]). Package
// sdk/nacos reads the rules from Nacos; [NewMemorySource] is for tests.
//
// Most programs never decide anything themselves: bluegreen.Start creates the Client, and adapters
// such as package rpc use it. Programs that split traffic themselves use [Client.Rules] and
// [Rules.Decide].
//
// The package does not depend on any middleware.
package sdk

// Files: decide.go decides a request, and task.go work that began before the release. follow.go notices new rules,
// state.go checks and applies them, and converge.go reports that the process follows them. withdrawal.go has the
// deadline of a withdrawn colour, lacks.go what a colour lacks, reporting.go the budget of reports, and dns.go the
// names of colours.
