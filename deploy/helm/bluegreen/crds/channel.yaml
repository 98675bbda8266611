apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: channels.bluegreen-go.github.io
spec:
  group: bluegreen-go.github.io
  scope: Namespaced
  names: {kind: Channel, listKind: ChannelList, plural: channels, singular: channel, shortNames: [bgc]}
  versions:
    - name: v1alpha1
      served: true
      storage: true
      subresources: {status: {}}
      additionalPrinterColumns:
        - {name: Ready, type: string, jsonPath: '.status.conditions[?(@.type=="Ready")].status'}
        - {name: Phase, type: string, jsonPath: .status.phase}
        - {name: State, type: string, jsonPath: .status.state}
        - {name: Share, type: string, jsonPath: .status.share}
        - {name: Verdict, type: string, jsonPath: '.status.conditions[?(@.type=="Healthy")].reason'}
        - {name: Blocker, type: string, jsonPath: '.status.blockers[0]'}
        - {name: Release, type: string, jsonPath: .status.release, priority: 1}
        - {name: Age, type: date, jsonPath: .metadata.creationTimestamp}
      schema:
        openAPIV3Schema:
          description: A group of Deployments that are released together. Its name is the name of the channel in Nacos.
          type: object
          required: [spec]
          properties:
            apiVersion: {type: string}
            kind: {type: string}
            metadata:
              type: object
              properties:
                name: {type: string, maxLength: 63}
            spec:
              type: object
              required: [deployments]
              properties:
                deployments:
                  description: The Deployments in the same namespace that serve as templates.
                  type: array
                  minItems: 1
                  maxItems: 200
                  x-kubernetes-list-type: set
                  items: {type: string, maxLength: 63, pattern: '^[a-z0-9]([-.a-z0-9]*[a-z0-9])?$'}
                collect:
                  description: How long the templates must stay unchanged before a release begins, such as 30s. The default is 10s.
                  type: string
                  pattern: '^([0-9]{1,5}(ms|s|m|h)){1,4}$'
                plan:
                  description: >-
                    The fields of a plan, such as ramp, verify and gates. The controller sets those that say what is deployed.
                    The condition Valid names a wrong field.
                  type: object
                  x-kubernetes-preserve-unknown-fields: true
                secrets:
                  description: With Live, pods use the Secrets themselves. With Frozen, the default, they use copies, and a changed Secret begins a release.
                  type: string
                  enum: [Live, Frozen]
                syncID:
                  description: Any text that a pipeline changes whenever it applies manifests, so that it never reads the result of earlier ones.
                  type: string
                  maxLength: 253
            status:
              type: object
              # kstatus takes an object without a status for ready.
              default: {observedGeneration: -1}
              properties:
                observedGeneration: {type: integer, format: int64}
                phase:
                  description: Adopting, Idle, Collecting, Replacing, Removing, or the phase of the release, such as Ramping.
                  type: string
                release:
                  description: The name of the last release.
                  type: string
                state:
                  description: The status of the last release, such as holding, aborted or completed.
                  type: string
                share:
                  description: The split of new requests during a release.
                  type: string
                verdict:
                  description: The last verdict on the new code.
                  type: string
                blockers:
                  description: The first ten reasons why the channel waits.
                  type: array
                  items: {type: string}
                revertedRelease:
                  description: A release that was taken back, and of which the field rejected has no change.
                  type: string
                interruptedRelease:
                  description: A release that the controller has taken back because templates have changed. Its other changes are not rejected.
                  type: string
                services:
                  description: The state of each service.
                  type: array
                  items:
                    type: object
                    properties:
                      name: {type: string}
                      state: {type: string, description: "Current, Waiting, InRelease, Rejected or Invalid."}
                      running: {type: string, description: The last accepted version.}
                      previous: {type: string, description: The version before the running one. A return to it goes first.}
                      wanted: {type: string, description: The version of the template.}
                      message: {type: string}
                      interruptions: {type: integer, format: int32, description: How often the template has stopped a release since the last accepted one.}
                      turn: {type: string, description: "Later, Next or Alone: when the template is tried again after a failed release."}
                      calls: {type: integer, format: int64}
                      failed: {type: integer, format: int64}
                      verdict: {type: string}
                      note: {type: string}
                syncID:
                  description: The last spec.syncID whose changes are collected.
                  type: string
                templates:
                  description: The templates that the conditions describe.
                  type: array
                  items:
                    type: object
                    properties:
                      name: {type: string}
                      generation: {type: integer, format: int64}
                      service: {type: string}
                      version: {type: string}
                rejected:
                  description: The changes in the templates that were aborted or rolled back. Releases of other services leave them out.
                  type: array
                  items:
                    type: object
                    properties:
                      service: {type: string}
                      version: {type: string}
                      keptVersion: {type: string}
                      release: {type: string}
                      reason: {type: string}
                      cause: {type: string, description: The changed service in which the gate or a failed step has found the fault.}
                rejectedEarlier:
                  description: The rejected changes that have left the templates. They are rejected again if they return.
                  type: array
                  items:
                    type: object
                    properties:
                      service: {type: string}
                      version: {type: string}
                      keptVersion: {type: string}
                      release: {type: string}
                      reason: {type: string}
                      cause: {type: string}
                conditions:
                  type: array
                  x-kubernetes-list-type: map
                  x-kubernetes-list-map-keys: [type]
                  items:
                    type: object
                    required: [type, status, reason, lastTransitionTime]
                    properties:
                      type: {type: string}
                      status: {type: string, enum: ["True", "False", Unknown]}
                      reason: {type: string}
                      message: {type: string}
                      observedGeneration: {type: integer, format: int64}
                      lastTransitionTime: {type: string, format: date-time}
