package journal

import "time"

const (
	// growthStep is the number of bytes by which a file grows at a time.
	growthStep = 128 << 10
	// A file should take minFillTime to fill, and fillTimePerLog more for each log in it. Its release costs two checkpoints and up to one
	// sync of each of those logs.
	minFillTime    = time.Second
	fillTimePerLog = 80 * time.Millisecond
	// smallFileBytes is the size up to which a file grows however slowly it fills.
	smallFileBytes = 1 << 20
)

// SetLimit sets the size in bytes up to which the journal may grow. It never shrinks.
func (j *Journal) SetLimit(size int64) {
	j.mu.Lock()
	defer j.mu.Unlock()
	const spareBlocks = 4 // for truncations and empty frames, which even a full journal takes
	j.maxFileBytes = (size/2/blockBytes - spareBlocks) * blockBytes
}

// switchAt is the position from which a file counts as full.
func (j *Journal) switchAt() int64 { return j.fileBytes - j.fileBytes/16 }

// makeRoomLocked reports whether the pending frame can take size more bytes. It switches files if that helps.
func (j *Journal) makeRoomLocked(size int) bool {
	limit, frameBytes := max(j.fileBytes, j.maxFileBytes), int64(len(j.pending)+size)
	// The entries of a pending frame are already listed in the current file.
	maySwitch := j.full == nil && len(j.pending) == frameHeaderSize
	if maySwitch && j.position+frameBytes > limit && blockBytes+frameBytes <= limit {
		j.switchLocked()
	}
	return j.position+frameBytes <= limit
}

// switchLocked makes the current file the full one, and continues in the other, which must have been released.
func (j *Journal) switchLocked() {
	j.full, j.current = j.current, map[string]int64{}
	j.file ^= 1
	j.position = blockBytes
	j.first = j.next
}

// growLocked is called when the frame with the given sequence number has been assigned its place. If that has filled the file too soon,
// or before the other has been released, it makes room for more frames.
func (j *Journal) growLocked(sequence uint64) {
	if sequence == j.first {
		j.startedAt = j.now()
	}
	if j.position < j.switchAt() {
		return
	}

	tooSoon := j.now()-j.startedAt < minFillTime+time.Duration(len(j.current))*fillTimePerLog
	if tooSoon || j.full != nil || j.fileBytes < smallFileBytes {
		wanted := aligned(j.position + j.position/15 + growthStep) // puts switchAt a step ahead
		j.fileBytes = max(j.fileBytes, min(wanted, j.maxFileBytes))
	}
}

// writeSize returns how many bytes to write for a frame of the given size. A sync that extends a file must also commit the file system's
// metadata. A small frame therefore takes zeros along, which spares its successors that.
func (j *Journal) writeSize(file uint8, position int64, frameBytes int) int {
	size := aligned(int64(frameBytes))
	if position+size <= j.lengths[file].Load() || size > growthStep/4 {
		return int(size)
	}

	j.mu.Lock()
	defer j.mu.Unlock()
	return int(max(size, min(growthStep, j.fileBytes-position)))
}
