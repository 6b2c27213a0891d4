# Three nodes in Kubernetes, on three machines. Build the image (see the Containerfile), and load it into the cluster, or push it to
# your registry and change `image` below. Then, in any namespace:
#   kubectl create secret generic dister --from-literal=secret="$(openssl rand -hex 32)"
#   kubectl apply -f kubernetes.yaml
#   kubectl exec dister-0 -- dister status
# Keep a copy of the secret: a restore needs it. Pods with the label `dister-api: allowed` use http://dister-api:4168.
# With IPv6 only, set DISTER_LISTEN and DISTER_API_HOST to "::".
apiVersion: v1
kind: Service
metadata:
  name: dister-peers
spec:
  clusterIP: None
  # Nodes find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: { app: dister }
  ports:
    - { name: raft, port: 4166 }
    - { name: repl, port: 4167 }
---
apiVersion: v1
kind: Service
metadata:
  name: dister-api
spec:
  selector: { app: dister }
  ports:
    - { name: api, port: 4168 }
---
# The API has no TLS here: only pods with the label `dister-api: allowed` can connect. Requires a network plugin that
# enforces policies, such as Calico or Cilium.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: dister
spec:
  podSelector:
    matchLabels: { app: dister }
  policyTypes: [Ingress]
  ingress:
    - from:
        - podSelector:
            matchLabels: { app: dister }
      ports: [{ port: 4166 }, { port: 4167 }]
    - from:
        - podSelector:
            matchLabels: { dister-api: allowed }
      ports: [{ port: 4168 }]
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: dister
spec:
  # Drain one node at a time, to keep a majority.
  maxUnavailable: 1
  selector:
    matchLabels: { app: dister }
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: dister
spec:
  serviceName: dister-peers
  replicas: 3
  # Start all at once: they need each other to become ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: { app: dister }
  template:
    metadata:
      labels: { app: dister }
    spec:
      # A graceful stop takes up to eight seconds.
      terminationGracePeriodSeconds: 15
      # Avoids variables such as DISTER_API_PORT for the services above.
      enableServiceLinks: false
      # The loss of a machine must not cost the majority. To try it on one machine, remove `affinity`.
      affinity:
        podAntiAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: { app: dister }
      automountServiceAccountToken: false
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        # Otherwise every start makes the private files of the node readable for the group.
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: disterd
          image: dister:0.7.0
          # No limit of CPU: a throttled leader misses heartbeats. The limit of the state, State.bytesMax, follows that of memory.
          resources:
            requests: { cpu: 250m, memory: 2Gi }
            limits: { memory: 2Gi }
          env:
            - { name: DISTER_MINNODE, value: "3" }
            - { name: DISTER_PEERS, value: dister-peers }
            - { name: DISTER_API_INSECURE, value: "true" }
            - { name: DISTER_BACKUPS_DIRECTORY, value: /backups }
            - { name: DISTER_BACKUPS_KEEP, value: "7" }
            - name: NAMESPACE
              valueFrom: { fieldRef: { fieldPath: metadata.namespace } }
            # The API refuses other names than these. Add those of an Ingress, or of another cluster domain.
            - name: DISTER_API_HOSTS
              value: dister-api,dister-api.$(NAMESPACE),dister-api.$(NAMESPACE).svc,dister-api.$(NAMESPACE).svc.cluster.local
            - name: DISTER_NAME
              valueFrom: { fieldRef: { fieldPath: metadata.name } }
            - name: DISTER_IP
              valueFrom: { fieldRef: { fieldPath: status.podIP } }
            - name: DISTER_SECRET
              valueFrom: { secretKeyRef: { name: dister, key: secret } }
          ports:
            - { name: raft, containerPort: 4166 }
            - { name: repl, containerPort: 4167 }
            - { name: api, containerPort: 4168 }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          # live, not ready: a node that waits for others must not be restarted.
          livenessProbe:
            httpGet: { path: /health/live, port: api }
            periodSeconds: 10
            timeoutSeconds: 3
            failureThreshold: 6
          readinessProbe:
            httpGet: { path: /health/ready, port: api }
            periodSeconds: 2
            timeoutSeconds: 1
            failureThreshold: 2
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: backups, mountPath: /backups }
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 5Gi }
    # One backup a day, on a volume of its own, so that backups cannot fill the disk of the data. Copy them out of the cluster:
    #   kubectl cp dister-0:/backups backups
    - metadata:
        name: backups
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 5Gi }
