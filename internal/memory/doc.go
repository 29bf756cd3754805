// Package memory divides a node's memory among the users of its Kafka listeners.
//
// Each user has an Account, and each connection has a Meter through which it charges its buffers, requests and responses to that
// account before it allocates them. There are no fixed shares. Instead, a charge must leave a fraction of what the user then holds
// free: with a quarter, a user who is alone can take four fifths of the memory, and a second user four fifths of the rest. The more a
// user holds, the sooner it has to wait, so those who hold little are served first.
//
// A request is charged in stages: its bytes, its decoded form and its response. Requests that wait for their next stage could
// therefore hold all the memory. To guarantee progress, one request of each user may overdraw the account.
//
// Charges are estimates, and some memory is never charged. As a backstop, Accounts.WatchHeap measures the real heap.
//
// State that outlives a connection, such as groups and transactional IDs, is limited by package fair instead.
package memory
