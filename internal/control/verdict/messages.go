package verdict

import (
	"github.com/bluegreen-go/bluegreen/internal/control/verdict/compare"
	"github.com/bluegreen-go/bluegreen/internal/message"
)

// Counted things.
var (
	textOneRequest   = message.Declare("verdict.one-request", "1 request")
	textRequests     = message.Declare("verdict.requests", "%s requests")
	textOneUser      = message.Declare("verdict.one-user", "1 user")
	textUsers        = message.Declare("verdict.users", "%s users")
	textOneOperation = message.Declare("verdict.one-operation", "%d of 1 operation")
	textOperations   = message.Declare("verdict.operations", "%d of %s operations")
	textOneService   = message.Declare("verdict.one-service", "for %d of 1 changed service")
	textServices     = message.Declare("verdict.services", "for %d of %s changed services")
	textMoreNames    = message.Declare("verdict.more-names", "%s and %d more")
)

// textByUnit has the values of [Finding.Of] that the texts of findings name.
var textByUnit = map[string]message.Format{
	"calls":     message.Declare("verdict.unit.calls", "calls"),
	"requests":  message.Declare("verdict.unit.requests", "requests"),
	"messages":  message.Declare("verdict.unit.messages", "messages"),
	"runs":      message.Declare("verdict.unit.runs", "runs"),
	"attempts":  message.Declare("verdict.unit.attempts", "attempts"),
	"logs":      message.Declare("verdict.unit.logs", "logs"),
	"processes": message.Declare("verdict.unit.processes", "processes"),
}

// Texts of a verdict.
var (
	textWorse               = message.Declare("verdict.worse", "worse: %s")
	textDifferent           = message.Declare("verdict.different", "different: %s")
	textBystanderLooksWorse = message.Declare("verdict.bystander", "undecided, while a service that has nothing to do with the release looks worse: %s")
	textLooksWorse          = message.Declare("verdict.looks-worse", "undecided, but the new code looks worse: %s")
	textHealthy             = message.Declare("verdict.healthy", "healthy after %s on %s, %s")
	textUndecided           = message.Declare("verdict.undecided", "undecided after %s on %s")
	textUncounted           = message.Declare("verdict.uncounted", "no evidence: processes of %s report no counts; they are missing, or their reports cannot be read")
	textNoRequests          = message.Declare("verdict.no-requests", "no evidence: there are no requests on %s and %s to compare")
	textNoTraffic           = message.Declare("verdict.no-traffic", "no evidence: %s serves no traffic")
	textUnproven            = message.Declare("verdict.unproven", "too few requests for a verdict on %s")
	textNote                = message.Declare("verdict.note", "note: %s")
	textByKey               = message.Declare("verdict.by-key", "users are assigned by key, so the colours may get different kinds of requests")
	textAlso                = message.Declare("verdict.also", "also %s")
	textPropagated          = message.Declare("verdict.propagated", "failures propagated by the callers %s")
	textPossiblyPropagated  = message.Declare("verdict.possibly-propagated", "failures possibly propagated by %s, whose calls are not reported")
	textOnlyFailures        = message.Declare("verdict.only-failures", "only failures: %s")
	textBrokenInBoth        = message.Declare("verdict.broken", "broken in both versions: %s")
	textNotTried            = message.Declare("verdict.not-tried", "not tried: %s")
	textNoRoutes            = message.Declare("verdict.no-routes", "no HTTP routes reported by %s")
	textAwaited             = message.Declare("verdict.awaited", "waits for more requests to %s; %s")
	textNoFreshReport       = message.Declare("verdict.no-fresh-report", "processes of %s have not sent a report for revision %d yet")
)

// Texts of a finding.
var (
	textFinding     = message.Declare("finding.about", "%s: %s")
	textEarlier     = message.Declare("finding.earlier", "%s earlier")
	textOnlyOn      = message.Declare("finding.only-on", "only on %s")
	textOnlyFor     = message.Declare("finding.only-for", "only for %s")
	textOfBoth      = message.Declare("finding.of-both", "%s of %s %s on %s, %s of %s on %s")
	textOfNeighbor  = message.Declare("finding.of-neighbor", "%s, a neighbour of %s: %s")
	textForBoth     = message.Declare("finding.for-both", "%s of %s %s for %s, %s of %s for %s")
	textCrashes     = message.Declare("finding.crashes", "number of crashes: %s on %s, %s on %s; running processes: %s and %s")
	textFailed      = message.Declare("finding.failed", "%s failed")
	textLogged      = message.Declare("finding.logged", "requests logged an error")
	textIncoming    = message.Declare("finding.incoming", "incoming calls failed")
	textSlow        = message.Declare("finding.slow", "timed %s took %s or longer")
	textUnfinished  = message.Declare("finding.unfinished", "%s began and did not end")
	textOutcome     = message.Declare("finding.outcome", "%q was not ok in %s of %s %s on %s, %s of %s on %s")
	textLeft        = message.Declare("finding.left", "the clients of %s of %s %s left before the answer on %s, %s of %s on %s")
	textCanceled    = message.Declare("finding.canceled", "callers cancelled %s of %s incoming calls before the answer on %s, %s of %s on %s")
	textNewWork     = message.Declare("finding.new-work", "%s of %s %s failed on %s; %s has none to compare")
	textUnused      = message.Declare("finding.unused", "no %s on %s, %s on %s")
	textNoWork      = message.Declare("finding.no-work", "its new code on %s has had no request, so nothing shows that it works; one request of a tester is enough")
	textKeptByRules = message.Declare("finding.kept-by-rules", "entry rules keep users on %s, so they would meet the new code all at once: %s")
	textUntried     = message.Declare("finding.untried", "the plan requires it, and it has not succeeded on %s")
	textDuration    = message.Declare("finding.duration", "%s typically took %s on %s, %s on %s")
	textUnattended  = message.Declare("finding.unattended", "the group has no members, and its backlog has grown to %s %s")
	textReferred    = message.Declare("finding.referred", "%s of its %s failed repeatedly on %s and then succeeded on %s, such as %s; without %s, such a message blocks its queue")
	textBrake       = message.Declare("finding.brake", "%s of %s %s see %s fail and send it only probes")
	textHeap        = message.Declare("finding.heap", "the heap of a process has grown from %s to %s MiB on %s; at most %s MiB on %s")
	textGoroutines  = message.Declare("finding.goroutines", "the goroutines of a process have grown from %s to %s on %s; at most %s on %s")
)

// textByResult says what the bad requests have done. The arguments are their unit and [Finding.Result].
var textByResult = map[string]message.Format{
	compare.Answer:  message.Declare("finding.answer", "%s got %s"),
	compare.Calls:   message.Declare("finding.calls", "%s did not call %s"),
	compare.Sends:   message.Declare("finding.sends", "%s did not send to %s"),
	compare.Reports: message.Declare("finding.reports", "%s did not report %q"),
}

// Answers of the other gates.
var (
	textNoResult              = message.Declare("gate.no-result", "the query has no result")
	textNoResultOfColor       = message.Declare("gate.no-result-of-color", "the query has no result for one colour")
	textBelow                 = message.Declare("gate.below", "%s is below %s")
	textAbove                 = message.Declare("gate.above", "%s is above %s")
	textCompared              = message.Declare("gate.compared", "%s, compared with %s on the other colour")
	textFewSamples            = message.Declare("gate.few-samples", "only %s of the required %s samples")
	textMemberScore           = message.Declare("gate.member-score", "%s scores %s, below %s: %s")
	textScore                 = message.Declare("gate.score", "scores %s, below %s: %s")
	textNoProcess             = message.Declare("gate.no-process", "service %s has no %s process")
	textNoLoad                = message.Declare("gate.no-load", "%s does not report its load")
	textRate                  = message.Declare("gate.rate", "%s: each of the %d %s processes would get %s requests/s; the limit is %s/s")
	textInFlight              = message.Declare("gate.in-flight", "%s: each of the %d %s processes would have %s requests in flight; the limit is %s")
	textLoggedErrors          = message.Declare("gate.logged-errors", "%.0f errors per minute logged for %s by %d processes")
	textNoLogCounts           = message.Declare("gate.no-log-counts", "no process counts its log records")
	textMaxErrors             = message.Declare("gate.max-errors", "%s (max %g)")
	textErrorsWithoutRequests = message.Declare("gate.errors-without-requests", "%s, and no requests are reported")
	textErrorsInRequests      = message.Declare("gate.errors-in-requests", "%s, in %.0f requests (max %g)")
	textUptime                = message.Declare("gate.uptime", "%s has run for %s of the required %s")
	textManyResults           = message.Declare("gate.many-results", "the query returned %d results for %s, but a comparison needs exactly one")
	textGateVariableUnset     = message.Declare("obstacle.gate-variable-unset.v2", "headersFromEnv.%s: the variable %s is not set; set it for the process that runs the release")
	textPrometheusAddress     = message.Declare("obstacle.prometheus-address", "invalid address of Prometheus: %w")
)
