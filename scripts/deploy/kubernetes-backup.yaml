# Backs up the nodes of kubernetes.yaml every five minutes. docs/services.md says how to make the Secret before.

apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: mokka-cluster-backups
spec:
  # A restore mounts this beside each node's volume. With several zones, name a storage class that all reach.
  accessModes: [ReadWriteOnce]
  # Each series has the whole log, and a week of writes. Nothing removes an old series.
  resources:
    requests: { storage: 50Gi }
---
apiVersion: batch/v1
kind: CronJob
metadata:
  name: mokka-cluster-backup
spec:
  schedule: '*/5 * * * *'
  timeZone: Etc/UTC
  concurrencyPolicy: Forbid
  startingDeadlineSeconds: 300
  jobTemplate:
    spec:
      # The next run is the retry.
      backoffLimit: 0
      # A run that is stuck would block all later ones. Raise this if a whole backup takes longer.
      activeDeadlineSeconds: 21600
      template:
        metadata:
          # Not the label of the nodes, by which their Services and their disruption budget select pods.
          labels: { app.kubernetes.io/name: mokka-cluster-backup }
        spec:
          restartPolicy: Never
          automountServiceAccountToken: false
          enableServiceLinks: false
          securityContext:
            runAsNonRoot: true
            runAsUser: 10001
            runAsGroup: 10001
            fsGroup: 10001
            fsGroupChangePolicy: OnRootMismatch
            seccompProfile: { type: RuntimeDefault }
          containers:
            - name: backup
              # Put the name of your image here.
              image: mokka-cluster
              imagePullPolicy: IfNotPresent
              workingDir: /backups
              command: [tini, -g, --, sh, -ec]
              # A new series begins when no whole backup is under a week old.
              args:
                - |
                  mokka-cluster backup --into .
                  find [0-9]*/*.backup -mtime -7 | grep -q . || mokka-cluster backup --into . --full
              env:
                - { name: MOKKA_URL, value: 'http://mokka-cluster:2100' }
                - name: MOKKA_TOKEN
                  valueFrom:
                    secretKeyRef: { name: mokka-cluster-backup, key: token }
              resources:
                requests: { cpu: 250m, memory: 256Mi }
              securityContext:
                allowPrivilegeEscalation: false
                readOnlyRootFilesystem: true
                capabilities: { drop: [ALL] }
              volumeMounts:
                - { name: backups, mountPath: /backups }
          volumes:
            - { name: backups, persistentVolumeClaim: { claimName: mokka-cluster-backups } }
