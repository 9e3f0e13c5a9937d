# Restores one stopped node of kubernetes.yaml from the volume of kubernetes-backup.yaml.
# The loop in docs/services.md puts in each node's number.
apiVersion: v1
kind: Pod
metadata:
  name: mokka-cluster-restore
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
    - name: restore
      # Put the name of your image here.
      image: mokka-cluster
      imagePullPolicy: IfNotPresent
      workingDir: /var/lib/mokka-cluster
      command: [tini, -g, --, sh, -ec]
      # Add --until here, or name a series. The old data are moved aside only after the restore has succeeded.
      args:
        - |
          rm -rf restored
          DATA_DIR=restored mokka-cluster restore --same-cluster /backups
          [ ! -e "node-$INDEX" ] || mv "node-$INDEX" "old-$(date +%s)"
          mv "restored/node-$INDEX" .
          sync
      env:
        - { name: INDEX, value: 'NUMBER' }
        - { name: CLUSTER_CONFIG, value: /etc/mokka-cluster/cluster.json }
        - { name: NODE_KEY_FILE, value: /etc/mokka-cluster-key/node.key }
      resources:
        requests: { cpu: 250m, memory: 512Mi }
      securityContext:
        allowPrivilegeEscalation: false
        readOnlyRootFilesystem: true
        capabilities: { drop: [ALL] }
      volumeMounts:
        - { name: data, mountPath: /var/lib/mokka-cluster }
        - { name: backups, mountPath: /backups, readOnly: true }
        - { name: shared, mountPath: /etc/mokka-cluster, readOnly: true }
        - { name: keys, mountPath: /etc/mokka-cluster-key/node.key, subPath: node-NUMBER.key, readOnly: true }
  volumes:
    - { name: data, persistentVolumeClaim: { claimName: data-mokka-cluster-NUMBER } }
    - { name: backups, persistentVolumeClaim: { claimName: mokka-cluster-backups } }
    - { name: shared, secret: { secretName: mokka-cluster, defaultMode: 288 } }
    - { name: keys, secret: { secretName: mokka-cluster-keys, defaultMode: 288 } }
