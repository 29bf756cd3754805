package main

import (
	"bytes"
	"errors"
	"fmt"
	"os"
	"strconv"
	"syscall"
)

// terminate signals the processes and waits for them to exit. It keeps their directory.
func (b *broker) terminate(s syscall.Signal) error {
	var errs []error
	for i := range b.processes {
		errs = append(errs, b.terminateOne(i, s))
	}
	return errors.Join(errs...)
}

// terminateOne signals process i and waits for it to exit.
func (b *broker) terminateOne(i int, s syscall.Signal) error {
	if b.processes[i] == nil {
		return nil
	}
	// The baseline's followers exit by themselves when their leader does.
	if err := b.processes[i].Signal(s); err != nil && !errors.Is(err, os.ErrProcessDone) {
		return err
	}
	<-b.processes[i].Done()
	b.processes[i] = nil
	return nil
}

// killAndJoin kills the processes and returns err joined with any resulting error.
func (b *broker) killAndJoin(err error) error {
	return errors.Join(err, b.terminate(syscall.SIGKILL))
}

// descriptors returns the number of open files of the first process.
func (b *broker) descriptors() (int, error) {
	entries, err := os.ReadDir(fmt.Sprintf("/proc/%d/fd", b.pid()))
	return len(entries), err
}

// peakRSS returns the first process's peak RSS in bytes.
func (b *broker) peakRSS() (int, error) {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", b.pid()))
	if err != nil {
		return 0, err
	}
	_, rest, found := bytes.Cut(text, []byte("VmHWM:"))
	fields := bytes.Fields(rest)
	if !found || len(fields) == 0 {
		return 0, errors.New("VmHWM not found in the process status")
	}
	kb, err := strconv.Atoi(string(fields[0]))
	return kb << 10, err
}
