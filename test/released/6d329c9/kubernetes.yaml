# Three nodes in Kubernetes 1.28 or later. docs/services.md says how to make the image and the two Secrets before.

# Gives each pod its name: mokka-cluster-0.mokka-cluster-members and so on.
apiVersion: v1
kind: Service
metadata:
  name: mokka-cluster-members
spec:
  clusterIP: None
  # No node is ready before the members have met, and they need their names to meet.
  publishNotReadyAddresses: true
  selector: { app.kubernetes.io/name: mokka-cluster }
  ports: [{ name: http, port: 2100, targetPort: http }]
---
# For programs: http://mokka-cluster:2100 leads to the nodes that are ready.
apiVersion: v1
kind: Service
metadata:
  name: mokka-cluster
spec:
  selector: { app.kubernetes.io/name: mokka-cluster }
  ports: [{ name: http, port: 2100, targetPort: http }]
---
# Two of three are a quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: mokka-cluster
spec:
  maxUnavailable: 1
  selector:
    matchLabels: { app.kubernetes.io/name: mokka-cluster }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: mokka-cluster
spec:
  serviceName: mokka-cluster-members
  # As many as cluster.json has members. Another number alone does not change the members.
  replicas: 3
  # A new cluster forms when all members have met, so no pod may wait for another.
  podManagementPolicy: Parallel
  # A rolling update ignores the disruption budget.
  # It would delete a ready pod while another is not ready, and the quorum would be gone.
  # So a change of this file restarts no pod. See "Restart or upgrade the pods" in docs/services.md.
  updateStrategy:
    type: OnDelete
    # For earlier releases: their StatefulSet has this field, which OnDelete does not allow.
    rollingUpdate: null
  selector:
    matchLabels: { app.kubernetes.io/name: mokka-cluster }
  template:
    metadata:
      labels: { app.kubernetes.io/name: mokka-cluster }
    spec:
      automountServiceAccountToken: false
      # Otherwise a Service named http would set HTTP_PORT.
      enableServiceLinks: false
      # A clean stop takes less than 5 s.
      terminationGracePeriodSeconds: 10
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        # The files of a Secret belong to root. The node reads them, and writes to its volume, through this group.
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: { app.kubernetes.io/name: mokka-cluster }
      containers:
        - name: node
          # Put the name of your image here. Set no `command`: it would replace the image's init.
          image: mokka-cluster
          imagePullPolicy: IfNotPresent
          env:
            - name: INDEX
              valueFrom:
                fieldRef: { fieldPath: "metadata.labels['apps.kubernetes.io/pod-index']" }
            - { name: CLUSTER_CONFIG, value: /etc/mokka-cluster/cluster.json }
            - { name: NODE_KEY_FILE, value: /etc/mokka-cluster-key/node.key }
            - { name: DATA_DIR, value: /var/lib/mokka-cluster }
            # At its start, a pod's name may still lead to its previous address, or to none. With IPv6: '[::]'.
            - { name: LISTEN_ADDRESS, value: 0.0.0.0 }
          ports: [{ name: http, containerPort: 2100 }]
          # A start may take ten minutes, for example to convert the store of an earlier release.
          startupProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 300
          # Longer than the 20 s for which a node waits for its disk.
          livenessProbe:
            httpGet: { path: /livez, port: http }
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /readyz, port: http }
            periodSeconds: 5
            timeoutSeconds: 5
            failureThreshold: 2
          resources:
            # Enough for a million pairs with keys of 50 bytes: see Sizes in docs/performance.md.
            requests: { cpu: 250m, memory: 768Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /var/lib/mokka-cluster }
            # The whole folder, so that a changed token file reaches the running node.
            - { name: shared, mountPath: /etc/mokka-cluster, readOnly: true }
            # One file, so that a node sees no key but its own.
            - name: keys
              mountPath: /etc/mokka-cluster-key/node.key
              subPathExpr: node-$(INDEX).key
              readOnly: true
      # 288 is mode 0440. Not all readers of YAML agree on how to write an octal number.
      volumes:
        - { name: shared, secret: { secretName: mokka-cluster, defaultMode: 288 } }
        - { name: keys, secret: { secretName: mokka-cluster-keys, defaultMode: 288 } }
  volumeClaimTemplates:
    - metadata: { name: data }
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 10Gi }
