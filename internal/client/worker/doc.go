// Package worker passes the records of a share group to a Handler, as jobs. It implements brolga work.
//
//   - pool.go runs the workers, and process.go one delivery: it renews the lock while the handler runs, and acknowledges the result.
//   - fault.go decides whether a failed job is rejected, released or postponed.
//   - member.go has a worker's requests to the brokers, and routes.go finds the leaders.
//   - job.go decodes a record and builds its JSON.
//   - post.go and command.go are the handlers. guard.go ends the commands if the process is killed.
//   - monitor.go has the metrics and the health check.
//
// A worker sends the share protocol's requests itself. franz-go's share consumer can fetch ahead even with MaxConcurrentFetches(0), and
// releases what it has fetched when it closes. Both use up the attempts of jobs that never ran. Here, a fetched job is always run, and
// only a handler's success accepts it.
//
// A worker fetches all partitions of the topic, and would otherwise be idle while jobs wait for a busy one. Brokers do not check a fetch
// against the assignment.
package worker
