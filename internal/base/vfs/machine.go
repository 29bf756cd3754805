package vfs

import (
	"fmt"
	"os"
	"strings"
	"syscall"
)

// bootIDFile contains a random ID that Linux generates at each boot.
const bootIDFile = "/proc/sys/kernel/random/boot_id"

// MachineOf returns an identifier for the current OS boot and the directory's mount, or "" if it is unknown. While the
// identifier is unchanged, no writes have been lost, even unsynced ones.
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

// Rebooted reports whether two results of MachineOf are known to be from different boots. A different mount alone proves nothing, because
// the page cache outlives a container.
func Rebooted(before, now string) bool {
	bootBefore, _, _ := strings.Cut(before, " ")
	bootNow, _, _ := strings.Cut(now, " ")
	return before != "" && now != "" && bootBefore != bootNow
}
