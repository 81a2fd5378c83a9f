# Three nodes with TLS and access rules. runtime-node/docs/deployment.md says how to make the Secrets.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: wavetank
  labels:
    app.kubernetes.io/name: wavetank
spec:
  serviceName: wavetank-nodes
  replicas: 3
  # The number of a pod is the id of its node.
  ordinals:
    start: 1
  # A cluster is created when all nodes answer, so no pod may wait until another one is ready.
  podManagementPolicy: Parallel
  # An update replaces one pod at a time, and gives it a while to catch up.
  updateStrategy:
    type: RollingUpdate
  minReadySeconds: 20
  selector:
    matchLabels:
      app.kubernetes.io/name: wavetank
      app.kubernetes.io/component: node
  template:
    metadata:
      labels:
        app.kubernetes.io/name: wavetank
        app.kubernetes.io/component: node
    spec:
      automountServiceAccountToken: false
      # Otherwise Kubernetes sets WAVETANK_… variables for the Services.
      enableServiceLinks: false
      # Covers preStop. At SIGTERM a node then hands over its partitions and answers what is under way.
      terminationGracePeriodSeconds: 300
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels:
                  app.kubernetes.io/name: wavetank
                  app.kubernetes.io/component: node
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: topology.kubernetes.io/zone
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: wavetank
                    app.kubernetes.io/component: node
      containers:
        - name: node
          image: wavetank:0.9.0
          args: [serve]
          env:
            - name: WAVETANK_ID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.labels['apps.kubernetes.io/pod-index']
            - name: NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: WAVETANK_CLUSTER
              value: wavetank
            - name: WAVETANK_PEERS
              value: 1=wavetank-1.wavetank-nodes:2075,2=wavetank-2.wavetank-nodes:2075,3=wavetank-3.wavetank-nodes:2075
            - name: WAVETANK_LISTEN
              value: 0.0.0.0:2075
            - name: WAVETANK_CLIENT
              value: 0.0.0.0:2070
            - name: WAVETANK_ADVERTISE_CLIENT
              value: https://wavetank-$(WAVETANK_ID).wavetank-nodes.$(NAMESPACE).svc:2070
            # Two hours: longer than the time between two backups, so that every moment can be restored.
            - name: WAVETANK_SET
              value: removeDeadEntriesAfterMs=7200000
            - name: WAVETANK_DATA
              value: /data/node
            - name: WAVETANK_TLS_CERT
              value: /etc/wavetank/node/node.crt
            - name: WAVETANK_TLS_KEY
              value: /etc/wavetank/node/node.key
            - name: WAVETANK_NODE_CA
              value: /etc/wavetank/ca/ca.crt
            - name: WAVETANK_CLIENT_CA
              value: /etc/wavetank/ca/ca.crt
            - name: WAVETANK_ACCESS_FILE
              value: /etc/wavetank/access/access.json
            - name: WAVETANK_BACKUP_KEEP_DAYS
              value: '14'
          # WAVETANK_BACKUP_STORE and the AWS_… credentials.
          envFrom:
            - secretRef:
                name: wavetank-backup-store
          ports:
            - name: clients
              containerPort: 2070
            - name: peers
              containerPort: 2075
          # A node checks its data before it listens: up to 10 minutes are allowed.
          startupProbe:
            httpGet: { path: /livez, port: clients, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          # Not /readyz: a restart does not help a node that waits for the others.
          livenessProbe:
            httpGet: { path: /livez, port: clients, scheme: HTTPS }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: clients, scheme: HTTPS }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 3
          # Waits up to 4 minutes until the other nodes have a quorum without this one.
          # Services then need a moment to stop sending new connections to a pod that is being deleted.
          lifecycle:
            preStop:
              exec:
                command:
                  - sh
                  - -c
                  - wavetank may-stop "$WAVETANK_ADVERTISE_CLIENT" --ca "$WAVETANK_NODE_CA" --wait 240000; sleep 5
          # The caches are sized by the memory limit. There is no CPU limit: throttling delays heartbeats.
          resources:
            requests:
              cpu: '1'
              memory: 2Gi
            limits:
              memory: 2Gi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - { name: data, mountPath: /data }
            # All pods of a StatefulSet have the same volumes, so each mounts only its own two files.
            # Kubernetes renews such files only in a new pod.
            - name: certs
              mountPath: /etc/wavetank/node/node.crt
              subPathExpr: node-$(WAVETANK_ID).crt
              readOnly: true
            - name: certs
              mountPath: /etc/wavetank/node/node.key
              subPathExpr: node-$(WAVETANK_ID).key
              readOnly: true
            - { name: ca, mountPath: /etc/wavetank/ca, readOnly: true }
            - { name: access, mountPath: /etc/wavetank/access, readOnly: true }
      volumes:
        - name: certs
          secret:
            secretName: wavetank-certs
            defaultMode: 288 # 0440
        - name: ca
          secret:
            secretName: wavetank-certs
            items: [{ key: ca.crt, path: ca.crt }]
        - name: access
          secret:
            secretName: wavetank-access
            defaultMode: 288
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests:
            storage: 20Gi
