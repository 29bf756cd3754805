// Package resourcelimits searches for small inputs that make a node allocate or retain much memory.
//
// The targets are the APIs that the node lists, the routes in the console's OpenAPI description and the schema registry's routes, so
// a new one is covered without a change here. For each, a generator builds a valid request from its type, including the documents
// that it embeds: consumer assignments, record batches, schemas, filters and regular expressions. It then inflates one string, one
// list or one of each, because amplification is usually the product of a length and a count.
//
// The node is a child process that is limited to 1 GiB, and the sender has permissions only on its own topics, groups and
// transactional IDs. If a request stores anything, an administrator then calls every API and route that displays data, and the node
// is killed and must start again.
//
// The concurrent tests let one user load such a node with many connections, while another must be served: the worst request of each
// API, responses that are not read, requests that never end, idle connections and growing sessions. They run again without the
// accounts of clients, which leaves only the heap backstop, and in a container with a real memory limit. A client without an account
// sends oversized headers to the HTTP ports.
//
//	make test PKG=test/fault/resourcelimits TAGS=integration                      # a sample
//	BROLGA_TEST_FULL=1 make test PKG=test/fault/resourcelimits TAGS=integration   # every combination; needs Docker
//
// brolga does not guarantee that a node withstands a hostile authenticated user, so the search and the floods run in make explore.
// The parts limits and backstop of make release-check run the ordinary workloads, the guaranteed limits and the heap backstop.
//
// BROLGA_AMPLIFICATION_SEED selects other sizes, characters and regular expressions.
package resourcelimits
