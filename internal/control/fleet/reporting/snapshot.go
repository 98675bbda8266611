package reporting

import (
	"github.com/bluegreen-go/bluegreen/internal/message"
	"github.com/bluegreen-go/bluegreen/sdk"
)

// The warning of [SnapshotRisk] and its remedy.
var (
	msgSnapshot = message.Declare("risk.nacos-snapshot.v2",
		"in a release, the reports of %d processes take about %.1f MiB of the snapshot that a starting Nacos server loads; its default limit is 10 MiB, including all other instances")
	msgRaiseSnapshotLimit = message.Declare("remedy.nacos-snapshot",
		"start each server of a Nacos cluster with -Dnacos.remote.client.grpc.maxinbound.message.size=67108864")
)

const (
	// tightSnapshotBytes is half of the default limit. The other half is for the instances of the services.
	tightSnapshotBytes = 5 << 20
	// usualReportBytes is the mean size of a busy process's report while the budget has room.
	usualReportBytes = 2500
)

// SnapshotRisk returns a warning if the reports may fill half of a Nacos snapshot while the services are in a
// release. Otherwise the messages are zero.
func SnapshotRisk(reports []sdk.Report, isReleased func(service string) bool) (text, remedy message.Message) {
	total := 0
	for i := range reports {
		r := &reports[i]
		size := idleBytes(r)
		if isReleased(r.Identity.Service) {
			size = max(size, stateBytes+minBriefBytes, min(usualReportBytes, budgetBytes/len(reports)))
		}
		// A snapshot is JSON in base64, with the fields of each instance and connection.
		const connectionBytes = 500
		total += size*8/5 + connectionBytes
	}
	if total < tightSnapshotBytes {
		return text, remedy
	}
	return msgSnapshot.New(len(reports), float64(total)/(1<<20)), msgRaiseSnapshotLimit.New()
}

// idleBytes returns about the size of a report between releases.
func idleBytes(r *sdk.Report) int {
	size := 300
	for _, sections := range r.Sections {
		for _, s := range sections {
			size += len(s)
		}
	}
	return size
}
