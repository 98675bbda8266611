# Add these fields to a Flux Kustomization. It then waits for a release, and fails with it.
# The Channel needs no expression, because it follows the conventions of kstatus.
spec:
  wait: true
  timeout: 1h # longer than a release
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
        ? status.conditions.exists(c, c.type == 'bluegreen-go.github.io/Released' && c.status == 'True' && c.reason == 'Generation' + string(metadata.generation))
        : ['replicas', 'updatedReplicas', 'availableReplicas'].all(field, (field in status ? status[field] : 0) == spec.replicas)
