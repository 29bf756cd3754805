package wire

// MirrorStamp identifies the snapshot from which a mirror has copied a committed offset. It is zero for a local commit.
type MirrorStamp struct {
	Version  int64 `json:"version"`
	Snapshot int64 `json:"snapshot"`
}

// After reports whether s is from a later snapshot than other.
func (s MirrorStamp) After(other MirrorStamp) bool {
	return s.Version > other.Version || (s.Version == other.Version && s.Snapshot > other.Snapshot)
}

const (
	// stampedVersion is the version of OffsetCommitValue that has tagged fields.
	stampedVersion = 4
	// mirrorStampTag is far above Kafka's tags. Readers that do not know it skip it.
	mirrorStampTag = 10000
)

// AppendStamped appends a whole record value, including its version, with the stamp in a tagged field.
func (m *OffsetCommitValue) AppendStamped(dst []byte, stamp MirrorStamp) []byte {
	// The generated encoder does not know the stamp, so both tagged fields are written here. Without a topic ID, the encoder
	// writes no tagged field, and its output ends with their count.
	untagged := *m
	untagged.TopicId = ZeroUUID
	dst = AppendInt16(dst, stampedVersion)
	dst = untagged.Append(dst, stampedVersion)
	dst[len(dst)-1] = 2 // the number of tagged fields

	dst, field := beginTag(dst, 0) // TopicId
	dst = AppendUUID(dst, m.TopicId)
	dst = endTag(dst, field)

	dst, field = beginTag(dst, mirrorStampTag)
	dst = AppendInt64(dst, stamp.Version)
	dst = AppendInt64(dst, stamp.Snapshot)
	return endTag(dst, field)
}

// MirrorStampOf returns the stamp in the value of an offset commit record. It is zero if there is no valid one.
func MirrorStampOf(value []byte) (stamp MirrorStamp) {
	r := Reader{buf: value, aliasStrings: true}
	if r.Int16() != stampedVersion {
		return stamp
	}

	r.Int64()      // Offset
	r.Int32()      // LeaderEpoch
	r.string(true) // Metadata
	r.Int64()      // CommitTimestamp

	for tags := r.tags(); tags.next(&r); {
		if tags.tag == mirrorStampTag {
			stamp = MirrorStamp{Version: r.Int64(), Snapshot: r.Int64()}
		} else {
			tags.skip(&r)
		}
	}
	if r.Err() != nil {
		return MirrorStamp{}
	}
	return stamp
}
