package vfs

// Rewrite writes b, which was read from f at off, to the same place, so that the next sync covers it. After a failed sync, Linux keeps
// the pages that it could not write and marks them clean. They are then readable until a reboot, and every later sync succeeds without
// writing them.
//
// Rewrite neither fails nor waits on a full disk. Only a copy-on-write file system needs space to overwrite a file, and Btrfs and ZFS keep
// no such pages.
func Rewrite(f File, b []byte, off int64) error {
	if _, dryRun := f.(*overlayFile); dryRun {
		return nil // it would only keep the bytes in memory
	}

	write := f.WriteAt
	if raw := f.OSFile(); raw != nil {
		write = raw.WriteAt // a wrapper might wait for space
	}
	if _, err := write(b, off); !IsNoSpace(err) {
		return err
	}
	return nil
}
