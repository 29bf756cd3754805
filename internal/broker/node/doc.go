// Package node assembles a broker, a controller or both from a configuration. It opens the data directories, the
// listeners, the metadata quorum and the controller, and starts and stops them in order. It passes every committed
// metadata change to the components that act on it, in the order that publish_steps.go defines.
//
// The package contains no Kafka logic: package api implements the requests, and each component decides how it reacts to
// a change. Package daemon handles signals, flags and environment variables, and package host runs the services, such as the console.
//
// # Parts
//
// A Node holds what both roles use, and up to three parts, each of which is either complete or nil:
//
//   - brokerPart, with the broker role: the replicas, the coordinators and the server for clients.
//   - controllerPart, on a member of the quorum: its Raft replica, the controller and the balancer. Other nodes observe the metadata log.
//   - controllerEndpoint, with controller listeners: their server, and the controller's registration.
//
// # Start and stop
//
// Start (node.go) has two phases, and Close (shutdown.go) undoes both:
//
//  1. Node.open runs the preflight checks, opens the data directories, the ports and the metadata log, and finally creates the parts.
//     If it fails, Node.release closes what is open.
//  2. Node.run opens the endpoint, starts the quorum and begins to publish metadata. The broker then joins the cluster, and serves
//     clients once it is unfenced. If that fails, Close runs as it does for a node that has started.
//
// Close first drains the broker, which needs the controller and new metadata to transfer its leaderships. Then the node stops its
// heartbeats and registrations, stops publishing, and closes the broker's components. Last, Node.release closes the controller, the
// metadata log, the endpoint and the data directories.
//
// # Invariants
//
// A metadata image is visible to requests before any component acts on its changes. Clients are served only after the
// broker has registered and its own metadata shows it as unfenced. A node formats only directories that contain no
// logs, and never adopts the data of another cluster or node.
//
// # Concurrency
//
// One goroutine calls Start and then Close. Metadata is published on the goroutine of the quorum's observer. State that
// requests read is held in atomic pointers. The parts are assigned before Node.run starts the goroutines that look for them.
package node
