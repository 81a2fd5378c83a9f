# Drains and other evictions take one node at a time, so a majority stays.
# A node counts as available only when it votes in all its partitions.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: wavetank
  labels:
    app.kubernetes.io/name: wavetank
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app.kubernetes.io/name: wavetank
      app.kubernetes.io/component: node
