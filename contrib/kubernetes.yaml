# A cluster of three nodes, for those who do not use Helm.
# See docs/operating/kubernetes.md, "Without Helm".
# This file is the output of:
#
#   helm template tickets contrib/helm/ticketd --set existingSecret=tickets
---
# Source: ticketd/templates/nodes.yaml
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: tickets
  labels:
    app.kubernetes.io/name: ticketd
    app.kubernetes.io/instance: tickets
spec: {maxUnavailable: 1, selector: {matchLabels: {app: tickets}}}
---
# Source: ticketd/templates/backups.yaml
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: tickets-backups
  labels:
    app.kubernetes.io/name: ticketd
    app.kubernetes.io/instance: tickets
  annotations: {helm.sh/resource-policy: keep}
spec:
  accessModes: [ReadWriteOnce]
  resources: {requests: {storage: 20Gi}}
---
# Source: ticketd/templates/services.yaml
# For clients. Contains only nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: tickets
  labels:
    app.kubernetes.io/name: ticketd
    app.kubernetes.io/instance: tickets
spec:
  selector: {app: tickets}
  ports:
    - {name: http, port: 8000}
    # For commands, such as `ticketd series check`.
    - {name: peer, port: 9000}
---
# Source: ticketd/templates/services.yaml
apiVersion: v1
kind: Service
metadata:
  name: tickets-peers
  labels:
    app.kubernetes.io/name: ticketd
    app.kubernetes.io/instance: tickets
spec:
  clusterIP: None
  # Members must find each other before they are ready.
  publishNotReadyAddresses: true
  selector: {app: tickets}
  ports: [{name: peer, port: 9000}]
---
# Source: ticketd/templates/nodes.yaml
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: tickets
  labels:
    app.kubernetes.io/name: ticketd
    app.kubernetes.io/instance: tickets
spec:
  serviceName: tickets-peers
  replicas: 3
  # No node is ready until a majority runs.
  podManagementPolicy: Parallel
  # A restarted node must be ready for this long before the next one restarts.
  minReadySeconds: 3
  selector: {matchLabels: {app: tickets}}
  template:
    metadata:
      labels:
        app: tickets
        app.kubernetes.io/name: ticketd
        app.kubernetes.io/instance: tickets
    spec:
      # Nodes share a machine only if there are fewer usable machines than nodes.
      topologySpreadConstraints:
        - topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: DoNotSchedule
          nodeTaintsPolicy: Honor
          maxSkew: 1
          labelSelector: {matchLabels: {app: tickets}}
        - topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          maxSkew: 1
          labelSelector: {matchLabels: {app: tickets}}
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 990
        runAsGroup: 990
        fsGroup: 990
        # Otherwise a new pod changes the owner of each file, and ticketd checks all data.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      volumes:
        - name: secrets
          projected:
            defaultMode: 0440
            sources:
              - secret:
                  name: tickets
                  items: [{key: cluster.key, path: cluster.key}, {key: access, path: access}]
      containers:
        - name: ticketd
          image: ticketd:3.0.0
          resources: {"limits":{"memory":"2Gi"},"requests":{"cpu":"250m","memory":"512Mi"}}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: secrets, mountPath: /etc/ticketd, readOnly: true}
            - {name: data, mountPath: /var/lib/ticketd}
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: TICKETD_CLUSTER, value: "tickets-0.tickets-peers:9000,tickets-1.tickets-peers:9000,tickets-2.tickets-peers:9000"}
            - {name: TICKETD_CLUSTER_KEY, value: /etc/ticketd/cluster.key}
            - {name: TICKETD_ACCESS, value: "/etc/ticketd/access"}
            - {name: TICKETD_ADVERTISE, value: "$(POD).tickets-peers"}
            - {name: TICKETD_DB_SIZE, value: "1G"}
            - {name: TICKETD_FOUND, value: "no"}
            - {name: TICKETD_HOST, value: "::"}
            - {name: TICKETD_REDIRECT, value: "proxy"}
            - {name: TICKETD_SHUTDOWN_DELAY, value: "5s"}
          ports: [{name: http, containerPort: 8000}, {name: peer, containerPort: 9000}]
          # After a crash, a node checks all its data before it answers.
          startupProbe:
            httpGet: {path: /livez, port: http, scheme: HTTP}
            periodSeconds: 2
            failureThreshold: 1800
          livenessProbe:
            httpGet: {path: /livez, port: http, scheme: HTTP}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http, scheme: HTTP}
            periodSeconds: 2
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 4Gi}}
---
# Source: ticketd/templates/backups.yaml
apiVersion: batch/v1
kind: CronJob
metadata:
  name: tickets-backup
  labels:
    app.kubernetes.io/name: ticketd
    app.kubernetes.io/instance: tickets
spec:
  schedule: "17 * * * *"
  suspend: false
  # A backup that hangs must not hold up the later ones.
  concurrencyPolicy: Replace
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        metadata:
          labels:
            app.kubernetes.io/name: ticketd
            app.kubernetes.io/instance: tickets
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 990
            runAsGroup: 990
            fsGroup: 990
            # Otherwise a new pod changes the owner of each file, and ticketd checks all data.
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: {type: RuntimeDefault}
          volumes:
            - name: secrets
              projected:
                defaultMode: 0440
                sources:
                  - secret:
                      name: tickets
                      items: [{key: cluster.key, path: cluster.key}, {key: access, path: access}]
            - {name: backups, persistentVolumeClaim: {claimName: tickets-backups}}
          containers:
            - name: ticketd
              image: ticketd:3.0.0
              resources: {"limits":{"memory":"2Gi"},"requests":{"cpu":"250m","memory":"512Mi"}}
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: {drop: [ALL]}
              volumeMounts:
                - {name: secrets, mountPath: /etc/ticketd, readOnly: true}
                - {name: backups, mountPath: /backups}
              command: ["sh","-c","exec ticketd backup /backups/hour-`date +%H`"]
              env:
                - {name: TICKETD_CLUSTER, value: "tickets-0.tickets-peers:9000,tickets-1.tickets-peers:9000,tickets-2.tickets-peers:9000"}
                - {name: TICKETD_CLUSTER_KEY, value: /etc/ticketd/cluster.key}
