# Add these fields to a Flux Kustomization. It is ready when the controller has taken its templates, so Flux can apply a
# revert or a fix during their release. If a template is stopped, the Kustomization fails at its next interval.
spec:
  wait: true
  interval: 1m
  timeout: 5m
  # During a release, a Service selects one colour. Without this rule, Flux resets the selector at each interval. With
  # it, Flux applies no later change of a selector. It needs kustomize-controller 1.9; delete it for earlier versions.
  ignore:
    - {paths: [/spec/selector], target: {kind: Service}}
  healthCheckExprs:
    - apiVersion: apps/v1
      kind: Deployment
      # In each expression, the first branch is for templates and the second for other Deployments.
      inProgress: "!has(status.conditions)"
      failed: >-
        has(spec.paused) && spec.paused
        ? status.conditions.exists(c, c.type == 'bluegreen-go.github.io/Released' && c.status == 'False' && c.reason == 'Generation' + string(metadata.generation))
        : status.conditions.exists(c, c.type == 'Progressing' && c.reason == 'ProgressDeadlineExceeded')
      current: >-
        has(spec.paused) && spec.paused
        ? status.conditions.exists(c, c.type == 'bluegreen-go.github.io/Released' && c.status != 'False' && c.reason == 'Generation' + string(metadata.generation))
        : ['replicas', 'updatedReplicas', 'availableReplicas'].all(field, (field in status ? status[field] : 0) == spec.replicas)
    # The other conditions of a Channel describe the templates of all teams, and may be older than this commit.
    - apiVersion: bluegreen-go.github.io/v1alpha1
      kind: Channel
      failed: status.conditions.exists(c, c.type == 'Accepted' && c.status == 'False')
      current: status.conditions.exists(c, c.type == 'Accepted' && c.status == 'True')
