//go:build !linux

package disk

import "errors"

var errLinux = errors.New("disk faults require Linux")

// Available returns an error, because disks are supported only on Linux.
func Available() error { return errLinux }

func run(string, ...string) error { return errLinux }

// PowerOff is not supported on this platform.
func (d *Disk) PowerOff() error { return errLinux }

// ReadOnly is not supported on this platform.
func (d *Disk) ReadOnly(bool) error { return errLinux }

// Fill is not supported on this platform.
func (d *Disk) Fill() error { return errLinux }

// FillTo is not supported on this platform.
func (d *Disk) FillTo(int64) error { return errLinux }

// Free is not supported on this platform.
func (d *Disk) Free() error { return errLinux }

// FreeBytes is not supported on this platform.
func (d *Disk) FreeBytes() (int64, error) { return 0, errLinux }

func (d *Disk) sync() error { return errLinux }

func (d *Disk) mounted() bool { return false }
