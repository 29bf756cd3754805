// Package stopsignal defines the signals that shut a server down gracefully.
package stopsignal

import (
	"os"
	"os/signal"
	"syscall"
)

// All returns SIGTERM, SIGINT and, unless the process ignores it as under nohup, SIGHUP.
func All() []os.Signal {
	if signal.Ignored(syscall.SIGHUP) {
		return []os.Signal{syscall.SIGTERM, syscall.SIGINT}
	}
	return []os.Signal{syscall.SIGTERM, syscall.SIGINT, syscall.SIGHUP}
}

// Notify relays All to c. It also ignores SIGPIPE: a terminal signals a whole pipeline, so the first log line of the shutdown may
// have no reader.
func Notify(c chan<- os.Signal) {
	signal.Ignore(syscall.SIGPIPE)
	signal.Notify(c, All()...)
}
