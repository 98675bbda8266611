apiVersion: bluegreen-go.github.io/v1alpha1
kind: Channel
metadata: {name: checkout}
spec:
  deployments: [order, stock]
  secrets: Live
  plan:
    ramp: {startRate: 1, steps: [10, 50], hold: 15s} # in production: leave the plan out
