// Package api implements the Kafka APIs. Each API, or family of small APIs, has a file whose handlers authorize and
// validate the request, call one component and build the response. dispatch_table.go lists the supported APIs, and errors.go
// maps the errors of partitions and of the controller to error codes. Throughout the package, a is the API and c the Call.
//
// The package does not access sockets or files and makes no decisions about the cluster. Its state is limited to
// per-connection client information and caches.
//
// # Invariants
//
// An API that is not in the table is neither served nor advertised. A malformed body, an unknown API or an unsupported
// version closes the connection, except for ApiVersions, whose response lists the supported versions. A request uses
// the metadata image that was current when its processing started, unless it creates a topic or waits for newer
// metadata.
//
// # Concurrency
//
// Handlers run on the goroutine of their connection and may block; the server never runs two handlers for one
// connection at the same time. Produce is different: all requests from one read are staged in order and committed
// together (see produce.go). An OffsetCommit does not wait for its offsets to be committed (see offset_commit_run.go).
// An API is safe for concurrent use.
package api
