# Three combined broker and controller nodes with persistent volumes, TLS and SASL authentication.
#
#   brolga secure
#   kubectl create secret generic brolga --from-file=brolga-secure/node \
#     --from-file=brolga-1.pem=brolga-secure/node2/node.pem --from-file=brolga-2.pem=brolga-secure/node3/node.pem
#   kubectl apply -f deploy/kubernetes/brolga.yaml
#   kubectl exec brolga-0 -- kafka-topics --bootstrap-server brolga:9092 \
#     --command-config /etc/kafka/secrets/client.properties --list
#
# In-cluster clients connect to brolga.default.svc.cluster.local:9092 with the settings in
# brolga-secure/clients. To use the console, run `kubectl port-forward brolga-0 8080:8080` and open
# https://localhost:8080.
#
# To renew the certificates, run `brolga secure` again and replace the secret. The brokers reload
# them without a restart.
apiVersion: v1
kind: Service
metadata:
  name: brolga
  labels:
    app: brolga
spec:
  clusterIP: None
  # Controllers must reach each other before they can become ready.
  publishNotReadyAddresses: true
  selector:
    app: brolga
  ports:
    - name: kafka
      port: 9092
    - name: controller
      port: 9093
    - name: console
      port: 8080
    - name: metrics
      port: 9404
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: brolga
spec:
  maxUnavailable: 1
  selector:
    matchLabels:
      app: brolga
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: brolga
spec:
  serviceName: brolga
  replicas: 3
  podManagementPolicy: Parallel
  selector:
    matchLabels:
      app: brolga
  template:
    metadata:
      labels:
        app: brolga
    spec:
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app: brolga
      containers:
        - name: brolga
          image: brolga/brolga
          # The node ID is the pod's ordinal plus 1. A pod uses the key named after it if the secret
          # contains one, and node.pem otherwise.
          command: ["bash", "-c"]
          args:
            - >-
              key=/etc/kafka/secrets/${HOSTNAME}.pem; [ -f $key ] || key=/etc/kafka/secrets/node.pem;
              export KAFKA_SSL_KEYSTORE_LOCATION=$key;
              exec /etc/confluent/docker/run
              KAFKA_NODE_ID=$(( ${HOSTNAME##*-} + 1 ))
              KAFKA_ADVERTISED_LISTENERS=SASL_SSL://${HOSTNAME}.brolga:9092
          env:
            - name: CLUSTER_ID
              value: Zg7nR3vXQ0a5wBfK1mPd8A
            - name: KAFKA_PROCESS_ROLES
              value: broker,controller
            - name: KAFKA_LISTENERS
              value: SASL_SSL://:9092,CONTROLLER://:9093
            - name: KAFKA_LISTENER_SECURITY_PROTOCOL_MAP
              value: SASL_SSL:SASL_SSL,CONTROLLER:SASL_SSL
            - name: KAFKA_INTER_BROKER_LISTENER_NAME
              value: SASL_SSL
            - name: KAFKA_CONTROLLER_LISTENER_NAMES
              value: CONTROLLER
            - name: KAFKA_CONTROLLER_QUORUM_VOTERS
              value: 1@brolga-0.brolga:9093,2@brolga-1.brolga:9093,3@brolga-2.brolga:9093
            - name: KAFKA_SSL_KEYSTORE_TYPE
              value: PEM
            - name: KAFKA_SSL_TRUSTSTORE_TYPE
              value: PEM
            - name: KAFKA_SSL_TRUSTSTORE_LOCATION
              value: /etc/kafka/secrets/ca.pem
            - name: KAFKA_SASL_ENABLED_MECHANISMS
              value: PLAIN,SCRAM-SHA-512
            - name: KAFKA_SASL_MECHANISM_INTER_BROKER_PROTOCOL
              value: SCRAM-SHA-512
            - name: KAFKA_SASL_MECHANISM_CONTROLLER_PROTOCOL
              value: SCRAM-SHA-512
            - name: KAFKA_OPTS
              value: -Djava.security.auth.login.config=/etc/kafka/secrets/jaas.conf
            - name: KAFKA_AUTHORIZER_CLASS_NAME
              value: org.apache.kafka.metadata.authorizer.StandardAuthorizer
            - name: KAFKA_SUPER_USERS
              value: User:node;User:admin
            - name: KAFKA_CONSOLE_LISTENER
              value: https://0.0.0.0:8080
            - name: KAFKA_METRICS_LISTENER
              value: http://0.0.0.0:9404
          ports:
            - name: kafka
              containerPort: 9092
            - name: controller
              containerPort: 9093
            - name: console
              containerPort: 8080
            - name: metrics
              containerPort: 9404
          startupProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 1
            failureThreshold: 120
          readinessProbe:
            httpGet:
              path: /readyz
              port: metrics
            periodSeconds: 5
          livenessProbe:
            httpGet:
              path: /healthz
              port: metrics
            periodSeconds: 10
          volumeMounts:
            - name: data
              mountPath: /var/lib/kafka/data
              # The root of a volume may contain lost+found, which is not a log directory.
              subPath: brolga
            - name: secrets
              mountPath: /etc/kafka/secrets
              readOnly: true
      volumes:
        - name: secrets
          secret:
            secretName: brolga
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: ["ReadWriteOnce"]
        resources:
          requests:
            storage: 10Gi
