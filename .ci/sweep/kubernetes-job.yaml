# A sweep of a million seeds on as many machines as the cluster has: a Job whose pods take shard 1 to 64.
#   kubectl apply -f kubernetes-job.yaml
# Each pod leaves its report on the volume; when all are done:
#   npx wavetank merge reports/part-*.json --coverage
# A pod that is evicted goes on where it was: its report is kept while it runs.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: wavetank-sweep-reports
spec:
  accessModes: [ReadWriteMany]
  resources:
    requests:
      storage: 1Gi
---
apiVersion: batch/v1
kind: Job
metadata:
  name: wavetank-sweep
spec:
  completionMode: Indexed
  completions: 64
  parallelism: 64
  # A failing seed is a finding, not a reason to run the shard again; an eviction is.
  backoffLimitPerIndex: 3
  maxFailedIndexes: 64
  podFailurePolicy:
    rules:
      - action: FailIndex
        onExitCodes:
          operator: In
          values: [1, 2, 3]
      - action: Ignore
        onPodConditions:
          - type: DisruptionTarget
            status: 'True'
  template:
    spec:
      restartPolicy: Never
      containers:
        - name: shard
          image: wavetank-sweep:0.9.0
          command: [sh, -c]
          args:
            - >-
              exec node dist/runtime-node/cli/main.js sim
              --seeds 1000000 --from 1
              --shard $((JOB_COMPLETION_INDEX + 1))/64
              --jobs 2 --keep-going
              --report /reports/part-$((JOB_COMPLETION_INDEX + 1)).json --resume
          resources:
            requests:
              cpu: '2'
              memory: 2Gi
          volumeMounts:
            - name: reports
              mountPath: /reports
      volumes:
        - name: reports
          persistentVolumeClaim:
            claimName: wavetank-sweep-reports
