package journal

import "fmt"

// checkInvariants returns the first rule of DESIGN.md that the journal's state breaks. It runs whenever mu is released, except in a
// release; see package invariant. The rules hold after a failed write too, whose frame stays in flight.
func (j *Journal) checkInvariants() error {
	// A concurrent write raises the length of its file before synced, so they are read in the opposite order.
	synced := j.synced.Load()
	length, otherLength := j.lengths[j.file].Load(), j.lengths[j.file^1].Load()
	saved := &j.saved

	switch {
	case j.position < blockBytes || j.position%blockBytes != 0:
		return fmt.Errorf("the next frame would start at position %d", j.position)
	case j.first > j.next || (j.first == j.next) != (j.position == blockBytes):
		return fmt.Errorf("frame %d would be at position %d of a file that begins with frame %d", j.next, j.position, j.first)
	case synced != j.next && synced+1 != j.next: // at most one frame is in flight
		return fmt.Errorf("the next frame is %d, but those before %d count as synced", j.next, synced)
	case synced == j.next && j.position > length:
		return fmt.Errorf("the synced frames end at position %d of a file of %d bytes", j.position, length)

	case saved.First > saved.Synced || saved.Synced > synced:
		return fmt.Errorf("the checkpoint has the frames [%d, %d), but only those before %d are synced", saved.First, saved.Synced, synced)
	case saved.FileBytes > min(length, otherLength):
		return fmt.Errorf("the checkpoint gives a length of %d bytes, which a file has not reached", saved.FileBytes)
	case j.full == nil && (saved.File != j.file || saved.First != j.first):
		return fmt.Errorf("a file may be overwritten, although the checkpoint begins at frame %d of file %d", saved.First, saved.File)
	}
	return nil
}
