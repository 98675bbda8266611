package preflight

import "slices"

// Reasons for empty cells that several rows share.
const (
	needsPlan       = "It compares the plan with the fleet, which `lint` cannot do. The plan does not change during its release."
	onlyAdvice      = "A release works in spite of it, so no step repeats it."
	notOfOneRelease = "It is about Nacos or the fleet as a whole, and stops no release."
	blocksWaits     = "A step that depends on the process lists it as a blocker."
	onlyWhileActive = "Only an active channel routes by colour. A drain and a deployment begin with the checks of a share."
	readByEachStep  = "A step reads the documents that it needs, and ends with its own error if it cannot use one."
)

// List has all checks, in the order in which their findings are shown. docs/troubleshooting.md is written from it.
var List = slices.Concat(hostAndPlanChecks, documentChecks, processChecks, registryChecks, claimChecks, codeChecks, messageChecks, checksOfTheCommand)

var hostAndPlanChecks = []Check{{
	Code: "cannot-deploy", Find: findUnusableDeployment, Effects: Effects{Plan: Refuse, Begin: Refuse}, WaivedBy: Forced,
	Fault: "This host cannot start `deploy.command`, or cannot reach `deploy.url`.", Remedy: "Correct the plan, or run the release on another host.",
	WhyNot: "`lint` has no plan. Later, the deployment reports its own error, and `rollback` says first whether it can deploy.",
}, {
	Code: "missing-variable", Find: findMissingVariables, Effects: Effects{Plan: Refuse, Begin: Refuse},
	Fault: "This host lacks a variable that a gate or a receiver of the plan names.", Remedy: "Set the variable.",
	WhyNot: "`lint` has no plan. Later, the gate or the receiver reports its own error.",
}, {
	Code: "unfit-services", Find: withPlan(findUnfitServices), Effects: Effects{Plan: Refuse, Begin: Refuse}, Cause: InvalidPlan,
	Fault: "The plan names a service that the channel lacks, or leaves it with too many services or none.", Remedy: "Correct the named field.",
	WhyNot: needsPlan,
}, {
	Code: "unknown-name", Find: withPlan(findUnknownNames), Effects: Effects{Plan: Warn},
	Fault: "An entry of `replicas`, `messages` or `jobs` matches nothing.", Remedy: "Correct the name.",
	WhyNot: needsPlan,
}, {
	Code: "endless-deployment", Find: findEndlessDeployment, Effects: Effects{Plan: Warn},
	Fault: "The warm-up or the batches do not fit the time limit or the number of processes.", Remedy: "Raise `deploy.timeout`, or lower `deploy.batches.alive`.",
	WhyNot: needsPlan,
}, {
	Code: "overload", Find: withPlan(findOverload), Effects: Effects{Plan: Warn},
	Fault: "One colour of a service has fewer processes than the other.", Remedy: "Run the same number on both colours.",
	WhyNot: "It needs the `replicas` of the plan. The release measures the load itself.",
}}

var documentChecks = []Check{{
	Code: "nacos-ability", Find: findLackingAbilities, Effects: Effects{Lint: Refuse, Begin: Refuse},
	Fault: "Nacos lacks compare-and-set or batch registration.", Remedy: "Upgrade Nacos to the named version.",
	WhyNot: "The test writes a document, and `plan` changes nothing. A server does not lose an ability during a release.",
}, {
	Code: "nacos-admin-api", Find: findForbiddenAdminAPI, Effects: Effects{Lint: Warn},
	Fault: "Nacos forbids its admin API, so backups fail and some protections are off.", Remedy: "[Give the command and the services a user](compatibility.md#the-admin-api).",
	WhyNot: onlyAdvice,
}, {
	Code: "lost-revision", Find: findLostRevisions, Effects: Effects{Lint: Refuse, Plan: Refuse, Begin: Refuse}, WaivedBy: Forced,
	Fault: "Processes follow newer rules than Nacos has, as after a restore of its database.", Remedy: "[Restore or repair](#nacos-has-lost-its-data) the documents.",
	WhyNot: "During a release, the wait after each publish finds it. The rollback of a completed release has its own comparison with what runs.",
}, {
	Code: "no-index", Find: findMissingIndex, Effects: Effects{Lint: Warn},
	Fault: "The Nacos group has no channel.", Remedy: "Create a channel, or check the namespace and the group.",
	WhyNot: readByEachStep,
}, {
	Code: "invalid-document", Find: findInvalidDocuments, Effects: Effects{Lint: Refuse},
	Fault: "The index, a channel, a version set or the migration history is invalid or gone.", Remedy: "[Repair it](#rules-were-edited-or-restored).",
	WhyNot: readByEachStep,
}, {
	Code: "unknown-field", Find: findUnknownFields, Effects: Effects{Lint: Warn},
	Fault: "The index or a channel has a field from a later version, or a misspelt one.", Remedy: "Upgrade the command, or correct the name in Nacos.",
	WhyNot: "Each publish keeps the field. A document that must not be ignored names a feature in `requires`.",
}, {
	Code: "edited-document", Find: eachChannel(findEditedDocument), Effects: Effects{Lint: Refuse},
	Fault: "The document of a channel differs from the index or the history.", Remedy: "Check it, then [repair it](#rules-were-edited-or-restored).",
	WhyNot: "The next publish brings the index and the history up to date.",
}, {
	Code: "unfit-gray-rules", Find: eachChannel(findUnfitRules), Effects: Effects{Lint: Refuse},
	Fault: "A gray rule has expired or cannot be intended, or its list is missing.", Remedy: "Publish corrected rules with `gray set`.",
	WhyNot: onlyAdvice,
}, {
	Code: "unread-document", Find: findUnreadDocuments, Effects: Effects{Lint: Refuse},
	Fault: "`lint` is incomplete, because it could not read the named part.", Remedy: "Check Nacos and the rights of the command.",
	WhyNot: readByEachStep,
}, {
	Code: "missing-claim", Find: findMissingClaims, Effects: Effects{Lint: Refuse},
	Fault: "An active channel does not own one of its services.", Remedy: "Run `repair`, or finish one of two releases.",
	WhyNot: "A release claims its services with its first step.",
}, {
	Code: "stale-claim", Find: findStaleClaims, Effects: Effects{Lint: Warn},
	Fault: "A channel without a release owns a service.", Remedy: "Run `finish` for that channel.",
	WhyNot: "For the release of another channel, it is `claimed-service`.",
}, {
	Code: "claimed-service", Find: eachChannel(findClaimedServices), Effects: Effects{Lint: Warn, Plan: Refuse, Begin: Refuse}, WaivedBy: ActivatesAnotherTime, Cause: OtherRelease,
	Fault: "Another channel has a release with one of the services.", Remedy: "Wait for it with `apply --wait 1h`.",
	WhyNot: "A release keeps its claims. A rollback cannot claim the service either, and reports that itself.",
}, {
	Code: "outdated-proxy", Find: eachChannel(findOutdatedProxy), Effects: Effects{Lint: Refuse},
	Fault: "The last `--on-publish` command has failed or has not run.", Remedy: "Run the named command.",
	WhyNot: "Each publish runs the command again, and reports its failure.",
}, {
	Code: "large-reports", Find: findLargeReports, Effects: Effects{Lint: Warn, Plan: Warn},
	Fault: "In a release, the reports may exceed what a starting Nacos server loads.", Remedy: "Raise the named limit of Nacos.",
	WhyNot: notOfOneRelease,
}}

var processChecks = []Check{{
	Code: "unreadable-reports", Find: findUnreadableReports, Effects: Effects{Lint: Refuse},
	Fault: "The reports of processes cannot be read.", Remedy: "Check Nacos and the rights of the command, or update the command.",
	WhyNot: "`plan` says that it knows only the file, and each wait lists the error as a blocker.",
}, {
	Code: "old-sdk", Find: eachChannel(findOldSDKs), WaivedBy: Forced | ActivatesAnotherTime,
	Effects: Effects{Lint: Refuse, Plan: Refuse, Begin: Refuse, Drain: Refuse, Open: Refuse, Share: Refuse, Back: Warn},
	Fault:   "A process has an SDK before 0.9.0. Most such versions show only after the release has begun.", Remedy: "Roll back, and [upgrade it to 0.9.0 first](upgrade.md#from-a-version-before-0100).",
	WhyNot: "A deployed colour is checked when it is opened. The end of a release moves no traffic to new code.",
}, {
	Code: "unsupported-sdk", Find: eachChannel(findUnsupportedSDKs), Effects: Effects{Lint: Warn, Plan: Warn},
	Fault: "A process has an SDK before 0.10.0. This version reads its reports, but is not tested with it.", Remedy: "[Upgrade it to 0.10.0 first](upgrade.md#from-a-version-before-0100).",
	WhyNot: "A release can still replace the process. `old-sdk` stops a release that would misread the reports.",
}, {
	Code: "unknown-neighbour", Find: eachChannel(findUnknownNeighbors), Effects: Effects{Plan: Warn},
	Fault: "A [neighbour](teams.md#harm-to-neighbours) has an SDK before 0.11.0, so the gate cannot see whether the new code harms it.", Remedy: "Upgrade its SDK.",
	WhyNot: "Only a plan says which services change. The gate still judges the services of the channel.",
}, {
	Code: "too-few-processes", Find: eachFleet(findTooFewProcesses), Effects: Effects{Lint: Warn, Plan: Wait, Begin: Wait, Back: Warn}, WaivedBy: Forced | ActivatesAnotherTime,
	Fault: "A colour of a service has no process, or fewer than `replicas`.", Remedy: "Start the processes, or correct the name of the service.",
	WhyNot: "In an active channel, each wait lists it as the blocker `short`.",
}, {
	Code: "uncoloured-new-code", Find: eachFleet(findUncoloredNewCode), Effects: Effects{Drain: Refuse, Deployed: Refuse, Open: Refuse, Back: FailAtEnd}, WaivedBy: AllowsNeutral,
	Fault: "A deployment has started the new code without a colour. [It gets no work](production.md#new-code-without-a-colour) until the release ends.", Remedy: "Stop the process. Pass `BLUE_GREEN_COLOR` through `ssh` and `sudo`.",
	WhyNot: "Only a release knows its new code; elsewhere the process is `uncoloured`. A share or the end of the release changes nothing for it.",
}, {
	Code: "uncoloured", Find: eachFleet(findUncolored), WaivedBy: AllowsNeutral | ActivatesAnotherTime,
	Effects: Effects{Lint: Warn, Plan: Refuse, Begin: Refuse, Drain: Refuse, Deployed: Warn, Open: Refuse, Back: Warn},
	Fault:   "An instance of the channel has no colour, so no drain covers it.", Remedy: "Restart it with `BLUE_GREEN_COLOR`, or pass `--allow-neutral`.",
	WhyNot: "A share or the end of the release changes nothing for it.",
}, {
	Code: "colour-down", Find: eachFleet(findDownColors), Effects: Effects{Lint: Refuse, Open: Wait, Share: Wait, Back: Wait},
	Fault: "A colour that serves has lost all processes of a service.", Remedy: "Start them.",
	WhyNot: "Before a release, it is `too-few-processes`. A drain and a deployment begin with the checks of a share. The way back waits only before it gives that colour more traffic.",
}, {
	Code: "colour-unlisted", Find: eachFleet(findUnlistedColors), Effects: Effects{Lint: Refuse, Open: Wait, Share: Wait, Back: Warn},
	Fault: "Nacos has lost a colour of a service, and callers still reach it.", Remedy: "Restore its connection to Nacos. Restart neither it nor its callers.",
	WhyNot: onlyWhileActive,
}, {
	Code: "colour-bypassed", Find: eachFleet(findBypassedColors), Effects: Effects{Lint: Refuse, Share: Wait, Back: Warn},
	Fault: "Callers miss the old code of a service, and send its calls to the new code.", Remedy: "Start or enable those processes, or restore their connection to Nacos.",
	WhyNot: "It needs new code with a share. A drain and a deployment begin with the checks of a share.",
}, {
	Code: "wrong-version", Find: eachFleet(findWrongVersions), Effects: Effects{Lint: Refuse, Open: Wait, Share: Wait, Back: Warn},
	Fault: "A process has another version or configuration than its colour.", Remedy: "Stop it, and correct the tool that has started it.",
	WhyNot: "Only an active channel expects versions. A drain and a deployment begin with the checks of a share. At the end, it is `mixed-versions`.",
}, {
	Code: "mixed-versions", Find: eachFleet(findMixedVersions), Effects: Effects{Finish: Refuse}, WaivedBy: AllowsMixedVersions,
	Fault: "A changed service runs in several versions, and an idle channel would mix them.", Remedy: "Deploy one version, or pass `--mixed-versions`.",
	WhyNot: "Until its end, a release has two versions on purpose.",
}, {
	Code: "other-rules", Find: eachChannel(findOtherRules), Effects: Effects{Lint: Refuse},
	Fault: "A process has read another document with the same revision.", Remedy: "[Repair it](#rules-were-edited-or-restored).",
	WhyNot: blocksWaits,
}, {
	Code: "not-converged", Find: eachChannel(findUnconverged), Effects: Effects{Lint: Warn},
	Fault: "A process does not follow the rules of an active channel or a version set yet.", Remedy: "See [the blockers](#the-release-waits).",
	WhyNot: blocksWaits,
}, {
	Code: "process-problem", Find: findReportedProblems, Effects: Effects{Lint: Refuse},
	Fault: "A process reports a problem, or cannot read the rules from Nacos.", Remedy: "Read its log.",
	WhyNot: blocksWaits,
}, {
	Code: "revoked-certificate", Find: eachChannel(findRevokedCertificates), Effects: Effects{Lint: Refuse},
	Fault: "Work has started on a drained colour.", Remedy: "See [the certificate was revoked](#the-certificate-was-revoked).",
	WhyNot: "A release measures the drain again before it deploys.",
}}

const checkedAtBeginning = "It is a property of the set-up that no step of a release changes."

var registryChecks = []Check{{
	Code: "wrong-registry", Find: eachFleet(findWrongRegistry), Effects: Effects{Lint: Warn, Plan: Wait, Begin: Wait, Drain: Wait, Back: Warn}, WaivedBy: ActivatesAnotherTime,
	Fault: "The registry that the command reads has no instance of a service.", Remedy: "Check `--registry`, `--registry-namespace` and `--registry-group`.",
	WhyNot: "Only a drain relies on the registry.",
}, {
	Code: "unreported-instance", Find: eachFleet(findUnreportedInstances), Effects: Effects{Lint: Warn, Plan: Wait, Begin: Wait, Drain: Wait, Back: Warn}, WaivedBy: ActivatesAnotherTime,
	Fault: "The registry has instances with a colour whose processes do not report.", Remedy: "Link the SDK there, or restore their connection to Nacos.",
	WhyNot: "Only a drain relies on the registry.",
}, {
	Code: "edited-instance", Find: eachFleet(findEditedInstances), Effects: Effects{Lint: Warn, Plan: Wait, Begin: Wait, Back: Warn}, WaivedBy: ActivatesAnotherTime,
	Fault: "An edit in the Nacos console overrides an instance.", Remedy: "[Undo the edit](registry.md#edits-in-the-nacos-console).",
	WhyNot: blocksWaits,
}, {
	Code: "unlisted-instance", Find: eachChannel(findUnlistedInstances), Effects: Effects{Lint: Warn, Plan: Warn, Begin: Warn, Back: Warn},
	Fault: "The registry does not list an instance that its process has enabled.", Remedy: "[Undo the edit](registry.md#edits-in-the-nacos-console), if there is one.",
	WhyNot: "A process notices an edit after half a minute, and then blocks the step itself.",
}, {
	Code: "shared-interface", Find: eachFleet(findSharedInterfaces), Effects: Effects{Lint: Warn, Plan: Refuse, Begin: Refuse, Back: Warn}, WaivedBy: Forced | ActivatesAnotherTime, Cause: OtherRelease,
	Fault: "A service of another active channel provides the same interface.", Remedy: "Wait for that release with `apply --wait 1h`.",
	WhyNot: "The later of the two releases does not begin.",
}, {
	Code: "unready-guard", Find: eachChannel(findUnreadyGuards), Effects: Effects{Lint: Warn, Plan: Refuse, Begin: Refuse, Back: Warn}, WaivedBy: Forced | ActivatesAnotherTime,
	Fault: "A service without the SDK has no guard, or its guard cannot write its routing rule.", Remedy: "Run `registry guard`, as [Java services](java.md) shows.",
	WhyNot: blocksWaits,
}, {
	Code: "old-dubbo", Find: eachChannel(findOldDubbo), Effects: Effects{Lint: Warn, Plan: Refuse, Begin: Refuse, Back: Warn}, WaivedBy: ByHand | ActivatesAnotherTime,
	Fault: "A Java application runs a Dubbo that ignores its routing rule.", Remedy: "Upgrade it to Dubbo 3.2 or later.",
	WhyNot: checkedAtBeginning,
}, {
	Code: "wrong-java-rule", Find: eachChannel(findWrongJavaRules), Effects: Effects{Lint: Refuse},
	Fault: "The routing rule of a Java application is missing or changed.", Remedy: "Run `repair`.",
	WhyNot: "The rules may be in a namespace that the runner has no right to read.",
}, {
	Code: "outdated-java-services", Find: eachChannel(findOutdatedJavaServices), Effects: Effects{Lint: Warn, Plan: Warn, Begin: Warn, Back: Warn},
	Fault: "The routing rules for Java list other services than the channel has.", Remedy: "Repeat `registry java`.",
	WhyNot: checkedAtBeginning,
}}

// claimChecks compare a label with the fact: a group, a port, a version or a schedule.
var claimChecks = []Check{{
	Code: "mixed-environments", Find: findMixedEnvironments, WaivedBy: Forced | ActivatesAnotherTime,
	Effects: Effects{Lint: Refuse, Plan: Refuse, Begin: Refuse, Drain: Refuse, Back: Warn},
	Fault:   "Processes of one service register in disjoint groups, but share their rules and jobs.", Remedy: "[Give each environment its own group of rules](production.md#environments).",
	WhyNot: "Each deployment follows a drain, and a share must stay possible to protect users. A channel that has been released in this state gets a warning.",
}, {
	Code: "ambiguous-rules", Find: findAmbiguousRules, Effects: Effects{Lint: Warn},
	Fault: "A service has several registries, and no variable says which one has the rules.", Remedy: "[Name the location of the rules](configuration.md#several-registries).",
	WhyNot: "Equal processes choose alike. If they do not, it is `rules-elsewhere`.",
}, {
	Code: "rules-elsewhere", Find: findStrayProcesses, WaivedBy: Forced | ActivatesAnotherTime,
	Effects: Effects{Lint: Refuse, Plan: Refuse, Begin: Refuse, Deployed: Refuse, Back: Warn},
	Fault:   "Some processes of a service follow the rules of another namespace.", Remedy: "Restart them with `BLUE_GREEN_NACOS_NAMESPACE`.",
	WhyNot: "The search opens further connections. A drain finds such a process as `unreported-instance`.",
}, {
	Code: "not-listening", Find: findSilentServers, Effects: Effects{Lint: Refuse, Plan: Refuse, Begin: Refuse, Back: Warn}, WaivedBy: Forced | ActivatesAnotherTime,
	Fault: "A server of dubbo-go could not open its port.", Remedy: "Give each process of a host its own ports, and restart it.",
	WhyNot: blocksWaits,
}, {
	Code: "registry-bypass", Find: findRegistryBypasses, Effects: Effects{Lint: Refuse, Plan: Refuse, Begin: Refuse, Back: Warn}, WaivedBy: Forced | ActivatesAnotherTime,
	Fault: "dubbo-go has registered a process past the SDK, so no release can drain it.", Remedy: "Remove the named cause, and restart the process.",
	WhyNot: blocksWaits,
}, {
	Code: "shared-address", Find: findSharedAddresses, Effects: Effects{Lint: Warn},
	Fault: "Several processes register the same address, such as that of a container.", Remedy: "Register an address that callers reach, with a port for each process.",
	WhyNot: "After a crash, the report of the old process can outlast the start of the new one.",
}, {
	Code: "presence-unreachable", Find: findUnreachablePresence, Effects: Effects{Lint: Warn},
	Fault: "Callers cannot reach the presence port of a provider.", Remedy: "[Open a fixed port](production.md#the-presence-port).",
	WhyNot: onlyAdvice,
}, {
	Code: "no-provider", Find: eachChannel(findUnresolvedReferences), Effects: Effects{Lint: Warn, Share: Wait, Back: Warn},
	Fault: "The new code has a reference without any provider, and the old code has no such gap.", Remedy: "Correct its group and version, start the provider, or list it in `optionalReferences`.",
	WhyNot: "The providers of a colour are hidden until it is open. It is checked before the first share of that colour.",
}, {
	Code: "placeholder-version", Find: findPlaceholderVersions, Effects: Effects{Plan: Refuse, Begin: Refuse}, Cause: InvalidPlan,
	Fault: "A version in the plan has a variable, such as `${TAG}`.", Remedy: "Write the version, or pass the file through `envsubst`.",
	WhyNot: "`lint` has no plan, except with a file. The plan does not change during its release.",
}, {
	Code: "mixed-programs", Find: findMixedPrograms, Effects: Effects{Lint: Warn, Plan: Warn, Finish: Warn},
	Fault: "Processes of one service and version run different programs.", Remedy: "Check that the deployment has replaced the program on each host.",
	WhyNot: "Two builds of the same source may differ, so it stops no step. Only the end of a release has both colours with the new version.",
}, {
	Code: "quartz-schedule", Find: findQuartzSchedules, Effects: Effects{Lint: Warn, Open: Warn},
	Fault: "Quartz and XXL-JOB would run the schedule of a job on other days.", Remedy: "Write the days of the week by name, such as `THU`.",
	WhyNot: "Only the processes of the new code show its schedules. The day may be intended, so it stops no step.",
}}

const needsNewCode = "It needs the processes of the new code, all started. The old code gets its traffic back in any case."

var codeChecks = []Check{{
	Code: "unsafe-difference", Find: eachChannel(findUnsafeDifferences), Effects: Effects{Lint: Refuse, Open: Refuse, Share: Refuse, Back: Warn}, WaivedBy: Forced,
	Fault: "The new code lacks an interface that is still called, or would lose messages.", Remedy: "Follow the named steps; see [differences](differences.md).",
	WhyNot: needsNewCode,
}, {
	Code: "removed-method", Find: eachChannel(findRemovedMethods), Effects: Effects{Lint: Warn, Open: Warn},
	Fault: "The new code lacks a method, and other services refer to its interface.", Remedy: "If they call it, abort, and release them first.",
	WhyNot: "It needs the processes of the new code, and is said once before their first share. `rollback` lists what callers lose before it begins.",
}, {
	Code: "unchecked-code", Find: eachFleet(findUncheckedCode), Effects: Effects{Plan: Warn, Deployed: Warn, Back: Warn},
	Fault: "The external instances of a deployed service hide their version or their restart.", Remedy: "Register them with `bg.version`, and run a current guard.",
	WhyNot: "It matters only for the services that a plan deploys, and only to the deployment.",
}, {
	Code: "external-work", Find: eachChannel(findExternalWork), Effects: Effects{Plan: Warn},
	Fault: "A deployed service has no SDK, so its consumers and timers run without a ramp.", Remedy: "Let the service pause that work, as [Java services](java.md) shows.",
	WhyNot: "It matters only for the services that a plan deploys. Each drain certificate names this work, and so does an abort.",
}, {
	Code: "uncontrolled-work", Find: findUncontrolledWork, Effects: Effects{Lint: Warn, Plan: Warn},
	Fault: "A service has callers, servers, consumers or timers without the SDK.", Remedy: "[Wire that work](services.md#find-oversights), or declare it.",
	WhyNot: "It stops no step. The release stores it with its record, and `status` shows it.",
}, {
	Code: "lane-leak", Find: findLaneLeaks, Effects: Effects{Lint: Warn},
	Fault: "Some callers can reach a lane with requests that do not belong to it.", Remedy: "See [who else can reach a lane](preview.md#who-else-can-reach-the-lane).",
	WhyNot: "Lanes take no part in releases.",
}, {
	Code: "lost-context", Find: findLostContexts, Effects: Effects{Lint: Warn, Plan: Warn},
	Fault: "A service makes calls without the context of a request.", Remedy: "Pass the context on, or begin background work with `Tracer.Start`.",
	WhyNot: "It stops no step. The release stores it with its record, and `status` shows it.",
}, {
	Code: "early-client", Find: findEarlyClients, Effects: Effects{Lint: Refuse, Plan: Warn},
	Fault: "A process has created a dubbo-go client of a channel's service before `bluegreen.Start`.", Remedy: "Create the client after `Start`, and not in `init()`.",
	WhyNot: "It stops no step, because the release may bring the fix.",
}, {
	Code: "workarounds-off", Find: findDisabledWorkarounds, Effects: Effects{Lint: Warn},
	Fault: "A service links a library version for which the SDK turns workarounds off.", Remedy: "Update the SDK, or link a [tested version](compatibility.md).",
	WhyNot: onlyAdvice,
}}

var messageChecks = []Check{{
	Code: "missing-group", Find: findMissingGroups, WaivedBy: Forced | ActivatesAnotherTime,
	Effects: Effects{Lint: Refuse, Plan: Refuse, Begin: Refuse, Drain: Refuse, Deployed: Warn, Finish: Warn, Back: Warn},
	Fault:   "A broker lacks a consumer group that the processes cannot create.", Remedy: "[Create the group](messages.md#add-a-broker).",
	WhyNot: "A process that cannot join its group blocks the first share of its colour itself.",
}, {
	Code: "member-without-sdk", Find: eachChannel(findMembersWithoutSDK), WaivedBy: Forced | ActivatesAnotherTime | Urgent,
	Effects: Effects{Lint: Refuse, Plan: Refuse, Begin: Refuse, Back: Warn},
	Fault:   "A migrated consumer group has a member without the SDK, so messages are handled twice.", Remedy: "[Stop that member, or run `mq retire`](messages.md#migrate-a-subscription).",
	WhyNot: "A release that stops halfway would keep sending messages with a colour. A release that changes the consuming service gets a warning.",
}, {
	Code: "missing-topic", Find: findMissingTopics, Effects: Effects{Lint: Warn, Plan: Warn},
	Fault: "A subscribed topic does not exist.", Remedy: "Create it, or check its name and its brokers.",
	WhyNot: "Its first message may create it. A release lists it as a difference if only the new code misses it.",
}, {
	Code: "not-migrated", Find: withPlan(findUnmigratedGroups), Effects: Effects{Plan: Warn},
	Fault: "The release will not migrate a consumer group, so the old code may get the messages of the new code.", Remedy: "[Remove the obstacle, or set `migrate: true`](messages.md#which-groups-a-release-migrates).",
	WhyNot: "No message is lost. The first step asks if a changed service sends to a changed consumer whose group is not migrated.",
}, {
	Code: "group-of-other-channel", Find: withPlan(findForeignGroups), Effects: Effects{Plan: Warn},
	Fault: "The release changes a consumer and its sender, but the consumer group keeps following another channel.", Remedy: "[Remove `migrate: false`, or run `mq rekey`](messages.md#a-consumer-in-two-channels).",
	WhyNot: "No message is lost, and the plan has chosen it.",
}, {
	Code: "dead-letter-reader", Find: eachChannel(findDeadLetterReaders), Effects: Effects{Lint: Warn, Plan: Warn, Begin: Warn},
	Fault: "A consumer reads the dead letters of a base group, but not those of its coloured groups.", Remedy: "[Add the named topics](messages.md#dead-letters-and-replay) to that consumer.",
	WhyNot: "The dead letters stay on the brokers, so a release works in spite of it.",
}, {
	Code: "managed-group-name", Find: withPlan(findManagedGroupNames), Effects: Effects{Plan: Warn},
	Fault: "A migration needs a group name that managed RocketMQ may refuse.", Remedy: "Check [the limit of your brokers](messages.md#limits), or shorten the name.",
	WhyNot: "It matters only for a plan that migrates. If a broker refuses the name, the group is not migrated.",
}, {
	Code: "unattended-group", Find: findUnattendedGroups, Effects: Effects{Lint: Refuse},
	Fault: "A consumer group has no members, and its backlog grows.", Remedy: "Start its consumers; see [messages wait](#messages-wait).",
	WhyNot: "A release may bring the fix, and its health gate watches the backlogs.",
}, {
	Code: "backlog", Find: eachChannel(findBacklogs), Effects: Effects{Open: Warn, Back: Warn},
	Fault: "A colour gets the whole backlog of its consumer groups with its first share.", Remedy: "Pause until the other colour has consumed it.",
	WhyNot: "It matters only before that share. For `lint`, it is `unattended-group`.",
}}

const needsAdapter = "It reads the documents of an adapter, which a runner does not link."

// checksOfTheCommand have no Find. They need the packages mq, job or run, which the store cannot import, so the command
// lint has their functions, and gives their findings these codes.
var checksOfTheCommand = []Check{{
	Code: "no-runner", Effects: Effects{Lint: Refuse},
	Fault: "No process runs a release, so no gate watches it.", Remedy: "Run `bluegreen run`.",
	WhyNot: "`apply` is a runner, and names such a release if it is in the way.",
}, {
	Code: "short-jitter", Effects: Effects{Lint: Warn},
	Fault: "The random delay before writes to the registry is too short for the fleet.", Remedy: "Raise `settings --jitter-max`.",
	WhyNot: notOfOneRelease,
}, {
	Code: "uneven-topic", Effects: Effects{Lint: Warn, Plan: Warn},
	Fault: "Only some members of a consumer group subscribe to a topic, so its messages wait.", Remedy: "Use a separate group for the topic.",
	WhyNot: "If the new code causes it, it is `unsafe-difference`.",
}, {
	Code: "long-group-name", Effects: Effects{Lint: Refuse},
	Fault: "The name of a consumer group is too long for its retry topic.", Remedy: "Retire the migration or end the lane, and use a shorter name.",
	WhyNot: needsAdapter,
}, {
	Code: "misplaced-messages", Effects: Effects{Lint: Refuse},
	Fault: "The messages of a service follow the colours of another channel.", Remedy: "Run `mq rekey` or `mq retire`.",
	WhyNot: needsAdapter,
}, {
	Code: "abandoned-group", Effects: Effects{Lint: Warn},
	Fault: "No process consumes a group that is migrated, or that has a backlog.", Remedy: "Start its consumers, or retire and delete the group.",
	WhyNot: needsAdapter,
}, {
	Code: "lane-messages", Effects: Effects{Lint: Refuse},
	Fault: "The messages of a lane do not reach it.", Remedy: "Run `mq lanes`.",
	WhyNot: "Lanes take no part in releases.",
}, {
	Code: "overdue-job", Effects: Effects{Lint: Refuse},
	Fault: "A run of a job has not started.", Remedy: "See [a job does not run](#a-job-does-not-run).",
	WhyNot: needsAdapter,
}, {
	Code: "slow-job", Effects: Effects{Lint: Warn},
	Fault: "A run of a job lasts beyond its next trigger time.", Remedy: "Check `job status`.",
	WhyNot: needsAdapter,
}, {
	Code: "cut-job", Effects: Effects{Lint: Warn},
	Fault: "An abort, a stop or a crash has ended the last run of a job early.", Remedy: "Check what it has left undone. `job run` repeats it.",
	WhyNot: needsAdapter,
}, {
	Code: "job-history", Effects: Effects{Lint: Warn},
	Fault: "Jobs write nearly as much history as Nacos deletes.", Remedy: "Use fewer shards, a longer interval or `job.WithoutClaims`.",
	WhyNot: notOfOneRelease,
}}
