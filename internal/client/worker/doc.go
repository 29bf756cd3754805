// Package worker passes the records of a share group to a Handler, as jobs. It implements brolga work.
//
//   - pool.go runs the workers. Each takes a job, renews its lock while the handler runs, and acknowledges the result.
//   - member.go has a worker's requests to the brokers.
//   - job.go decodes a record and builds its JSON.
//   - post.go and command.go are the handlers.
//
// A worker sends the share protocol's requests itself. franz-go's share consumer can fetch ahead even with MaxConcurrentFetches(0), and
// releases what it has fetched when it closes. Both use up the attempts of jobs that never ran. Here, a fetched job is always run, and
// only a handler's success accepts it.
package worker
