package metrics

import (
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/client_golang/prometheus"
)

// metric is the description and the type of a metric.
type metric struct {
	desc *prometheus.Desc
	kind prometheus.ValueType
}

// allMetrics lists the metrics of this package.
var allMetrics []metric

func defineGauge(name, help string, labels ...string) metric {
	return defineMetric(name, help, prometheus.GaugeValue, labels)
}

func defineCounter(name, help string, labels ...string) metric {
	return defineMetric(name, help, prometheus.CounterValue, labels)
}

func defineMetric(name, help string, kind prometheus.ValueType, labels []string) metric {
	m := metric{prometheus.NewDesc("bluegreen_"+name, help, labels, nil), kind}
	allMetrics = append(allMetrics, m)
	return m
}

// docs/metrics.md describes each metric. A test checks that it matches this list.
var (
	nacosUp               = defineGauge("nacos_up", "Whether Nacos answered the last read. If 0, the metrics of channels are absent.")
	readDuration          = defineGauge("nacos_reading_duration_seconds", "How long the last read from Nacos took.")
	reportsReadable       = defineGauge("reports_readable", "Whether the reports of all processes can be read.")
	processCount          = defineGauge("processes", "Number of processes that send reports.", "service", "color")
	processesWithProblems = defineGauge("processes_with_problems", "Number of processes that report a problem with the rules, or could not load the rules from Nacos.", "service", "color")

	channelReadable         = defineGauge("channel_readable", "Whether the documents of the channel are valid, and were read in time.", "channel")
	channelActive           = defineGauge("channel_active", "Whether a release is running in the channel, so that each request stays on one colour.", "channel")
	channelRevision         = defineGauge("channel_revision", "Revision of the channel's rules.", "channel")
	configuredShare         = defineGauge("channel_share_wanted_ratio", "Share of new requests that the rules give to a colour.", "channel", "color")
	measuredShare           = defineGauge("channel_share_measured_ratio", "Share of new requests that a colour got, as the entry processes report. Absent without requests.", "channel", "color")
	colorStage              = defineGauge("channel_stage", "1 for the current stage of a colour.", "channel", "color", "stage")
	channelProcesses        = defineGauge("channel_processes", "Processes of the channel's services, by whether they have applied the channel's rules.", "channel", "service", "color", "converged")
	processesOutsideChannel = defineGauge("channel_outside_processes", "Processes outside the channel that may call its services, by whether they have applied the channel's rules.", "channel", "converged")
	blockerCount            = defineGauge("channel_holds", "Blockers of the current step of a release, by kind.", "channel", "kind")
	requestsInFlight        = defineGauge("channel_requests_in_flight", "In-flight requests, as processes last reported.", "channel", "color")
	requestsStartedTotal    = defineCounter("channel_requests_started_total", "Requests started, summed over all processes that handle them, as last reported.", "channel", "color")
	undrainedWork           = defineGauge("channel_undrained", "Consumer groups (mq) and jobs (job) that processes of a colour run, or may run.", "channel", "color", "kind")
	channelHealth           = defineGauge("channel_health", "1 for the verdict on the new code. Absent while the colours are not compared.", "channel", "color", "state")
	serviceHealth           = defineGauge("channel_service_health", "1 for the verdict on the new code of one service.", "channel", "service", "state")

	certificateTime    = defineGauge("certificate_timestamp_seconds", "Time at which a colour was certified as drained.", "channel", "color")
	certificateRevoked = defineGauge("certificate_revoked", "Whether the colour's drain certificate was revoked because work started on it.", "channel", "color")
	certificateForced  = defineGauge("certificate_forced", "Whether --force skipped a check before the colour was certified as drained.", "channel", "color")

	releaseInfo            = defineGauge("release_info", "1 for the channel's last release.", "channel", "release", "phase", "step")
	releaseStatus          = defineGauge("release_status", "1 for the current status of the channel's last release. It stays aborting while the release rolls back by itself.", "channel", "status")
	releaseStatusTimestamp = defineGauge("release_status_timestamp_seconds", "When the last release entered its current status.", "channel")
	releaseUnattended      = defineGauge("release_unattended", "Whether the last release is not over and no process runs it.", "channel")
	releaseCurrentStep     = defineGauge("release_step", "Current step of the last release, counted from 1.", "channel")
	releaseStepCount       = defineGauge("release_steps", "Number of steps of the last release.", "channel")
	releaseGateResults     = defineGauge("release_gates", "Gates of the release so far: passed, overridden by an operator, or failed. A failed gate aborts the release.", "channel", "result")

	jobsReadable = defineGauge("jobs_readable", "Whether the documents of all timed jobs can be read.")
	jobOverdue   = defineGauge("job_overdue_seconds", "How long a run of a timed job has been due without starting. 0 below 30 s, and while the job is paused.", "service", "name")

	versionSetProcesses = defineGauge("line_processes", "Number of processes that use a series of version sets.", "line", "service")
	versionSetProblems  = defineGauge("line_processes_with_problems", "Number of processes that have not applied the latest version sets, or cannot record their units of work.", "line", "service")
	versionSetUnits     = defineGauge("line_units", "Running units of work of a version set, as processes last reported.", "line", "set")
)

// metricList collects the metrics of a reading.
type metricList []prometheus.Metric

func (b *metricList) add(m metric, value float64, labels ...string) {
	for i := range labels {
		labels[i] = strings.ToValidUTF8(labels[i], "?") // labels come from documents and reports, which may contain invalid UTF-8
	}
	*b = append(*b, prometheus.MustNewConstMetric(m.desc, m.kind, value, labels...))
}

func (b *metricList) addBool(m metric, on bool, labels ...string) {
	value := 0.0
	if on {
		value = 1
	}
	b.add(m, value, labels...)
}

// addEnum sets the metric to 1 for the present value, and to 0 for the other values.
func (b *metricList) addEnum(m metric, is string, values []string, labels ...string) {
	for _, v := range values {
		b.addBool(m, v == is, append(slices.Clip(labels), v)...)
	}
}

func boolLabel(on bool) string { return strconv.FormatBool(on) }
