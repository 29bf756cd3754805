// Package kubernetes implements `brolga kubernetes`, the commands that the pods of the Helm chart in deploy/helm run.
//
// All pods of a StatefulSet have the same specification, so `run` derives everything that differs between them: the node
// ID and roles, the advertised addresses, the rack and the certificate. It then runs the server and serves the pod's
// probes. `provision` creates the initial topics and users, and `check-scale` rejects a scale-down that would remove
// replicas or voters. The package uses the cluster only through the Kafka protocol, and reads the Kubernetes API only for
// a node's labels and a load balancer's address.
//
// `console` and `schema-registry` run those services in their own pods, with the settings of the built-in ones.
//
// # Invariants
//
//   - Pods never format a directory or choose a cluster ID. The controllers agree on one at their first start (package
//     bootstrap), so a pod that has lost its volume cannot found a second cluster while another voter has data.
//   - A pod becomes ready once it has caught up, which paces a rolling update. Falling behind later does not make it
//     unready.
//   - `provision` never deletes a resource, discards records or changes an application's password. Package apply does its work.
//
// # Concurrency
//
// While `run` runs the server, one goroutine serves the probes, one waits for the node to catch up and one refreshes the
// key store. All of them end before it returns.
package kubernetes
