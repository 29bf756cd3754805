// Package resources describes and changes the topics, configs, ACLs, quotas and SCRAM users of a cluster, for package manage, apply and
// the commands. It also defines the Risks of those changes. The caller decides how to ask for confirmation.
//
// The kafka-* tools send their own requests, to reproduce Java's retries and messages. test/repo/lint keeps other packages from doing so.
//
// # Invariants
//
//   - Nothing is cached, and every request uses the caller's client, so the cluster authorizes each one as that caller.
//   - A change succeeds only if the response has a result for it.
//
// # Concurrency
//
// An Admin is safe for concurrent use.
package resources
