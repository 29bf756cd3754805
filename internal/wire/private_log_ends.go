package wire

// APIKeyReportLogEnds is a private API that brokers send to the active controller.
const APIKeyReportLogEnds int16 = PrivateAPIKeys + 10

// MaxLogEnds is the largest number of partitions in a ReportLogEndsRequest that a controller accepts.
const MaxLogEnds = 10_000

// ReportLogEndsRequest reports the log end offsets of a broker's replicas of leaderless partitions, so that an unclean
// election can choose the most complete replica. It is similar to GetReplicaLogInfo in KIP-966.
type ReportLogEndsRequest struct {
	BrokerId    int32
	BrokerEpoch int64
	Partitions  []LogEnd
}

// LogEnd is the end of one replica's log.
type LogEnd struct {
	TopicId   UUID
	Partition int32
	// CurrentLeaderEpoch is the epoch in which the partition has no leader. The log does not change during it.
	CurrentLeaderEpoch int32
	// LastEpoch is the leader epoch of the last batch, -1 if there is none.
	LastEpoch int32
	// EndOffset is -1 if the log cannot be opened.
	EndOffset int64
}

const logEndBytes = 16 + 4 + 4 + 4 + 8

// APIKey implements Request.
func (*ReportLogEndsRequest) APIKey() int16 { return APIKeyReportLogEnds }

// SetDefaults implements Message.
func (m *ReportLogEndsRequest) SetDefaults() { *m = ReportLogEndsRequest{Partitions: m.Partitions[:0]} }

// Decode implements Message.
func (m *ReportLogEndsRequest) Decode(r *Reader, _ int16) {
	m.SetDefaults()
	m.BrokerId, m.BrokerEpoch = r.Int32(), r.Int64()
	for n := r.arrayLength(true, false, logEndBytes); len(m.Partitions) < n && r.err == nil; {
		m.Partitions = append(m.Partitions,
			LogEnd{TopicId: r.UUID(), Partition: r.Int32(), CurrentLeaderEpoch: r.Int32(), LastEpoch: r.Int32(), EndOffset: r.Int64()})
	}
	r.skipTags()
}

// Append implements Message.
func (m *ReportLogEndsRequest) Append(dst []byte, _ int16) []byte {
	dst = AppendInt64(AppendInt32(dst, m.BrokerId), m.BrokerEpoch)
	dst = appendLength(dst, len(m.Partitions), false, true)
	for _, p := range m.Partitions {
		dst = AppendInt32(AppendUUID(dst, p.TopicId), p.Partition)
		dst = AppendInt32(AppendInt32(dst, p.CurrentLeaderEpoch), p.LastEpoch)
		dst = AppendInt64(dst, p.EndOffset)
	}
	return append(dst, 0)
}

// ReportLogEndsResponse reports whether the controller has accepted the request.
type ReportLogEndsResponse struct {
	ErrorCode ErrorCode
}

// SetDefaults implements Message.
func (m *ReportLogEndsResponse) SetDefaults() { *m = ReportLogEndsResponse{} }

// Decode implements Message.
func (m *ReportLogEndsResponse) Decode(r *Reader, _ int16) {
	m.ErrorCode = ErrorCode(r.Int16())
	r.skipTags()
}

// Append implements Message.
func (m *ReportLogEndsResponse) Append(dst []byte, _ int16) []byte {
	return append(AppendInt16(dst, int16(m.ErrorCode)), 0)
}
