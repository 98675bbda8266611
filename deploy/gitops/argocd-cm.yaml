# Health checks with which an application of Argo CD is Progressing during its release, and Degraded if that is stopped.
#   kubectl patch configmap argocd-cm -n argocd --patch-file argocd-cm.yaml
# Put the templates and the Channel into the last wave, and use neither a PostSync hook nor PruneLast=true. Otherwise the
# sync lasts for the whole release, and Argo CD applies no revert and no fix in that time.
data:
  resource.customizations.health.bluegreen-go.github.io_Channel: |
    local health = {status = "Progressing"}
    for _, c in ipairs(obj.status and obj.status.conditions or {}) do
      if c.observedGeneration == obj.metadata.generation and c.status == "True" then
        local status = ({Ready = "Healthy", Stalled = "Degraded", Reconciling = "Progressing"})[c.type]
        if status then health = {status = status, message = c.message} end
      end
    end
    return health
  resource.customizations.health.apps_Deployment: |
    local s, conditions = obj.status or {}, {}
    for _, c in ipairs(s.conditions or {}) do conditions[c.type] = c end
    if obj.spec.paused then
      local c = conditions["bluegreen-go.github.io/Released"]
      if not c then return {status = "Suspended"} end
      if c.reason ~= "Generation" .. obj.metadata.generation then return {status = "Progressing"} end
      return {status = ({True = "Healthy", False = "Degraded", Unknown = "Progressing"})[c.status], message = c.message}
    end
    -- This script replaces the built-in check, so it must judge the other Deployments too.
    if (s.observedGeneration or 0) < obj.metadata.generation then return {status = "Progressing"} end
    if conditions.Progressing and conditions.Progressing.reason == "ProgressDeadlineExceeded" then
      return {status = "Degraded", message = conditions.Progressing.message}
    end
    local updated = s.updatedReplicas or 0
    local isComplete = updated >= (obj.spec.replicas or 1) and (s.replicas or 0) <= updated and (s.availableReplicas or 0) >= updated
    return {status = isComplete and "Healthy" or "Progressing"}
  # During a release, the Service of an entry selects one colour. Self-healing must not undo that.
  resource.customizations.ignoreDifferences._Service: |
    jsonPointers: [/spec/selector/bluegreen-go.github.io~1color]
