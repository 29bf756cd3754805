// Package lab implements `brolga lab`, which starts a multi-node cluster on one machine for learning and for
// experimenting with failures. Each broker is a process with its own configuration file, data directory and log. The lab
// stops, kills or freezes it on request.
//
// Apart from starting the demo (package demo), the package does not speak the Kafka protocol:
// a broker is ready when it logs its startup message. The console runs
// in the lab's own process, so that it keeps working when brokers are stopped.
//
// # Invariants
//
// A broker has at most one process, and is restarted only after the previous process has exited. Only processes that
// this lab started are signaled. Brokers do not outlive the lab: it stops them gracefully, and on Linux the kernel
// terminates them if the lab is killed.
//
// # Concurrency
//
// Each broker has a mutex for its state and another that serializes operations on its process. Each process has one
// goroutine that waits for it and one that reads its output. Each connection to the control socket has its own
// goroutine.
package lab
