// Package wiretext has the texts with which a process reports why it has not converged. Control
// recognises them to translate them, also in the reports of older processes. They are part of the
// wire format and must not change.
package wiretext

import "strings"

// Texts without an argument.
const (
	RegistryDeferred          = "registry: held"
	RegistryPending           = "registry: pending"
	RegistryOverridden        = "registry: overridden"
	RegistryDeletingEdit      = "registry: Nacos deletes an old edit from its console within 70 s"
	RegistryThrottled         = "registry: Nacos throttles requests"
	RegistryLoginIncomplete   = "registry: Nacos has not completed the login"
	RegistryRefused           = "registry: Nacos refuses requests; the log of the process has the reason"
	RegistryNotOwned          = "registry: not owned"
	GuardPending              = "guard: pending"
	GuardNotChecked           = "guard: has not looked yet"
	GuardRegistryUnreadable   = "guard: registry unread"
	MigrationHistoryNotLoaded = "mq: history of handovers"
	ElasticJobTreeNotLoaded   = "job: ElasticJob's tree unread"
)

// Texts in which %s stands for one name.
const (
	NotSubscribed      = "registry: not subscribed to %s"                                                    // a service
	GroupNotJoined     = "mq: %s not joined"                                                                 // a consumer group
	GroupNotLeft       = "mq: %s not left"                                                                   // a consumer group
	BroadcastsBehind   = "mq: %s has not caught up on its broadcasts"                                        // a consumer group
	WorkerNotStopped   = "%s has not stopped"                                                                // a worker
	WorkerNotRefreshed = "%s has not succeeded yet"                                                          // a worker
	WorkerNotListed    = "%s has not joined its member list in Nacos"                                        // a worker
	GuardRuleForeign   = "guard: the routing rule %s has conditions of a user"                               // a rule of Dubbo
	GuardRuleUnwritten = "guard: the routing rule %s cannot be written; the log of the guard has the reason" // a rule of Dubbo
	JobPending         = "job: %s pending"                                                                   // a job
	StillListed        = "%s still listed"                                                                   // service/colour
	NoReadyConnection  = "%s has no ready connection"                                                        // service/colour
	PartPanicked       = "%s: panicked"                                                                      // a part of the process
)

// Format returns a text with its %s replaced by name.
func Format(format, name string) string { return strings.Replace(format, "%s", name, 1) }

// Match reports whether text has the format. It returns the name, if the format has one.
func Match(format, text string) (names []string, ok bool) {
	prefix, suffix, hasName := strings.Cut(format, "%s")
	if !hasName {
		return nil, text == format
	}
	rest, hasPrefix := strings.CutPrefix(text, prefix)
	name, hasSuffix := strings.CutSuffix(rest, suffix)
	if !hasPrefix || !hasSuffix || name == "" || strings.Contains(name, " ") {
		return nil, false
	}
	return []string{name}, true
}

// JobFinishing is the state of a job whose runs continue after the deadline of an abort.
const JobFinishing = "finishing"
