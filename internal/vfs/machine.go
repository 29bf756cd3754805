package vfs

import (
	"fmt"
	"os"
	"strings"
	"syscall"
)

// bootIDFile has an id that Linux generates at each boot.
const bootIDFile = "/proc/sys/kernel/random/boot_id"

// MachineOf identifies the boot of the operating system and the directory's mount, "" if
// unknown. While both are the same, everything that a process wrote is still there.
func MachineOf(dir string) string {
	boot, err := os.ReadFile(bootIDFile)
	if err != nil {
		return ""
	}
	info, err := os.Stat(dir)
	if err != nil {
		return ""
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return ""
	}
	return fmt.Sprintf("%s %d:%d", strings.TrimSpace(string(boot)), stat.Dev, stat.Ino)
}
