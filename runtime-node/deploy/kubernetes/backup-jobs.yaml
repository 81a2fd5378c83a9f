# A full backup each day. The job only asks; a node writes the backup to its store.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wavetank-backup-full
  labels:
    app.kubernetes.io/name: wavetank
spec:
  schedule: '0 2 * * *'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 1800
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 3000
      template:
        metadata:
          labels:
            app.kubernetes.io/name: wavetank
            app.kubernetes.io/component: backup
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: wavetank:0.9.0
              args: [backup, create, --endpoints, 'https://wavetank:2070']
              env:
                - name: WAVETANK_CA
                  value: /etc/wavetank/certs/ca.crt
                - name: WAVETANK_TOKEN_FILE
                  value: /etc/wavetank/token/backup.token
              resources:
                requests:
                  cpu: 50m
                  memory: 128Mi
                limits:
                  memory: 256Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - { name: certs, mountPath: /etc/wavetank/certs, readOnly: true }
                - { name: token, mountPath: /etc/wavetank/token, readOnly: true }
          volumes:
            - name: certs
              secret:
                secretName: wavetank-certs
                items: [{ key: ca.crt, path: ca.crt }]
            - name: token
              secret:
                secretName: wavetank-backup-token
                defaultMode: 288 # 0440
---
# An incremental backup each hour.
apiVersion: batch/v1
kind: CronJob
metadata:
  name: wavetank-backup-incremental
  labels:
    app.kubernetes.io/name: wavetank
spec:
  schedule: '30 * * * *'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 1800
  jobTemplate:
    spec:
      backoffLimit: 2
      activeDeadlineSeconds: 3000
      template:
        metadata:
          labels:
            app.kubernetes.io/name: wavetank
            app.kubernetes.io/component: backup
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            seccompProfile:
              type: RuntimeDefault
          containers:
            - name: backup
              image: wavetank:0.9.0
              args: [backup, create, --incremental, --endpoints, 'https://wavetank:2070']
              env:
                - name: WAVETANK_CA
                  value: /etc/wavetank/certs/ca.crt
                - name: WAVETANK_TOKEN_FILE
                  value: /etc/wavetank/token/backup.token
              resources:
                requests:
                  cpu: 50m
                  memory: 128Mi
                limits:
                  memory: 256Mi
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities:
                  drop: [ALL]
              volumeMounts:
                - { name: certs, mountPath: /etc/wavetank/certs, readOnly: true }
                - { name: token, mountPath: /etc/wavetank/token, readOnly: true }
          volumes:
            - name: certs
              secret:
                secretName: wavetank-certs
                items: [{ key: ca.crt, path: ca.crt }]
            - name: token
              secret:
                secretName: wavetank-backup-token
                defaultMode: 288 # 0440
