package lab

import (
	"os/exec"
	"runtime"
)

// spawner starts processes from one thread that lives as long as the lab. On Linux the kernel signals a child when the
// thread that started it exits, so that brokers do not outlive a killed lab.
type spawner struct {
	requests chan spawnRequest
	done     chan struct{}
}

type spawnRequest struct {
	cmd    *exec.Cmd
	result chan error
}

func newSpawner() *spawner {
	s := &spawner{requests: make(chan spawnRequest), done: make(chan struct{})}
	go s.run()
	return s
}

func (s *spawner) run() {
	defer close(s.done)
	runtime.LockOSThread() // never unlocked, so the thread exits with this goroutine
	for r := range s.requests {
		terminateWithParent(r.cmd)
		r.result <- r.cmd.Start()
	}
}

func (s *spawner) start(cmd *exec.Cmd) error {
	r := spawnRequest{cmd, make(chan error, 1)}
	s.requests <- r
	return <-r.result
}

func (s *spawner) close() {
	close(s.requests)
	<-s.done
}
