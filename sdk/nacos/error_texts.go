package nacos

import "github.com/bluegreen-go/bluegreen/internal/message"

// The texts that the panel translates.
var (
	textAndMore              = message.Declare("report.more", "and %d more")
	textEndpoint             = message.Declare("nacos.endpoint", "the servers listed by %s")
	textAdminForbidden       = message.Declare("nacos.admin-forbidden", "the admin API is forbidden, so backups fail: %w")
	textAdminLogin           = message.Declare("nacos.admin-login", "%w; Nacos requires a login for its admin API, although clients need none: set %s and %s")
	textAdminRight           = message.Declare("nacos.admin-right", "%w; give the user %q the right to read this namespace, or change %s")
	textServicesUnlisted     = message.Declare("nacos.services", "nacos: failed to list services from %v: %w")
	textReportsUnread        = message.Declare("nacos.reports", "nacos: failed to read agent reports from %v: %w")
	textOtherProcess         = message.Declare("report.other-process", "the report belongs to a different process")
	textAboutAgent           = message.Declare("report.process.v2", "nacos: agent %s/%s at %s: %w")
	textBadReportVersion     = message.Declare("report.version", "report: invalid format version %d")
	textAnonymous            = message.Declare("report.anonymous", "report: the service name or the boot id is missing")
	textPublishFailed        = message.Declare("nacos.publish", "publish document %s: %w")
	textPublishUnconfirmed   = message.Declare("nacos.publish-unconfirmed", "publish document %s: %w: %w: %w")
	textEmbeddedUnread       = message.Declare("nacos.embedded", "nacos: failed to read %s from the embedded storage of the cluster, through its HTTP port: %w")
	textGroupRights          = message.Declare("nacos.group-rights", "%w: the Nacos user %q lacks rights for group %s; see CONFIG_GROUPS in deploy/nacos/roles.sh")
	textDocumentsUnlisted    = message.Declare("nacos.documents", "nacos: failed to list the documents at %v: %w")
	textLoadFailed           = message.Declare("nacos.load", "nacos: failed to load %s from %v: %w")
	textCASFails             = message.Declare("nacos.cas-fails", "compare-and-set fails: %w")
	textAboutReport          = message.Declare("report.numbered", "report %d: %w")
	textDeleted              = message.Declare("nacos.deleted.v2", "publish document %s: %w: the document was deleted")
	textRemoveFailed         = message.Declare("nacos.remove", "failed to remove document %s: %w")
	textEmptyContent         = message.Declare("nacos.empty", "nacos: cannot publish document %s: the content is empty")
	textPublishUncertain     = message.Declare("nacos.publish-uncertain", "publish document %s: %w: %w")
	textServiceReportsUnread = message.Declare("nacos.service-reports", "nacos: failed to read the agent reports of service %s: %w")
	textCASRefused           = message.Declare("nacos.cas-refused", "a valid compare-and-set has failed: %w")
	textCASUnknown           = message.Declare("nacos.cas-unknown", "cannot tell whether the server refuses an outdated compare-and-set: %w")
	textSlowWrite            = message.Declare("nacos.slow-write", "%w in time; check its database: %w")
)
