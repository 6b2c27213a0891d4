# Three nodes in Kubernetes. With IPv6 only, set DISTER_LISTEN and DISTER_API_HOST to "::".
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
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        fsGroup: 1000
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: disterd
          image: dister:latest
          env:
            - { name: DISTER_MINNODE, value: "3" }
            - { name: DISTER_PEERS, value: dister-peers }
            - { name: DISTER_API_INSECURE, value: "true" }
            - { name: DISTER_API_HOSTS, value: dister-api }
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
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: { storage: 5Gi }
