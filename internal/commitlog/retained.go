package commitlog

// Retained is the result of EnforceRetention.
type Retained struct {
	Deleted []OldSegment // the oldest first
	// Future is the oldest remaining segment if a timestamp in the future prevents its deletion,
	// and with it that of all later ones.
	Future *OldSegment
}

// OldSegment is a segment that retention has examined.
type OldSegment struct {
	BaseOffset, Size int64
	// Left is the size of all later segments.
	Left int64
	// LargestTimestamp is set if the age decides: the timestamp of the newest record or, with
	// ByFileTime, the file's modification time.
	LargestTimestamp int64
	ByFileTime       bool

	Breach Breach
	Limit  int64 // the log start offset, bytes or ms that it exceeded
}

// Breach is the reason why retention deletes a segment.
type Breach int8

// The rules by which segments go.
const (
	NoBreach          Breach = iota
	StartOffsetBreach        // the log starts after it
	SizeBreach               // retention.bytes
	TimeBreach               // retention.ms
)
