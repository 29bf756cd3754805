package commitlog

// RetentionResult is the result of EnforceRetention.
type RetentionResult struct {
	Deleted []OldSegment // oldest first
	// Future is set to the oldest remaining segment if a future timestamp prevents it, and therefore all later
	// segments, from being deleted.
	Future *OldSegment
}

// OldSegment describes a segment examined by retention.
type OldSegment struct {
	BaseOffset, Size int64
	// Left is the total size of all later segments.
	Left int64
	// LargestTimestamp is set if the segment's age was checked. It is the largest record timestamp or, if ByFileTime is
	// set, the file's modification time.
	LargestTimestamp int64
	ByFileTime       bool

	Breach Breach
	Limit  int64 // the limit that was breached: log start offset, bytes or ms
}

// Breach is the reason why retention deletes a segment.
type Breach int8

// Reasons for deleting a segment.
const (
	NoBreach          Breach = iota
	StartOffsetBreach        // the segment is below the log start offset
	SizeBreach               // retention.bytes
	TimeBreach               // retention.ms
)
