package wire

// APIKeyRaftMessages is used only between the controllers of a cluster. Keys from
// PrivateAPIKeys on are brolga's own: ApiVersions never lists them to clients, and Kafka's
// numbers are far below.
const (
	PrivateAPIKeys     int16 = 10000
	APIKeyRaftMessages int16 = PrivateAPIKeys
)

// NodeSoftwareName is the client software name that nodes use in ApiVersions among themselves;
// the response then includes private APIs.
const NodeSoftwareName = "brolga-node"

// privateAPI returns the private API with that key.
func privateAPI(key int16) (API, bool) {
	if key == APIKeyReportLogEnds {
		return API{Key: key, Name: "ReportLogEnds", Listeners: ControllerListener}, true
	}
	if key != APIKeyRaftMessages {
		return API{}, false
	}
	return API{Key: key, Name: "RaftMessages", Listeners: ControllerListener}, true
}

// RaftMessagesRequest carries messages of one controller's raft core to another's.
type RaftMessagesRequest struct {
	ClusterId   string
	NodeId      int32
	DirectoryId UUID // the sender's metadata directory
	Messages    [][]byte
}

// APIKey implements Request.
func (*RaftMessagesRequest) APIKey() int16 { return APIKeyRaftMessages }

// SetDefaults implements Message.
func (m *RaftMessagesRequest) SetDefaults() {
	m.ClusterId, m.NodeId, m.DirectoryId = "", 0, ZeroUUID
	m.Messages = m.Messages[:0]
}

// Decode implements Message.
func (m *RaftMessagesRequest) Decode(r *Reader, _ int16) {
	m.SetDefaults()
	m.ClusterId = r.string(true)
	m.NodeId = r.Int32()
	m.DirectoryId = r.UUID()
	for n := r.arrayLength(true, false, 1); len(m.Messages) < n && r.err == nil; {
		m.Messages = extend(m.Messages, n)
		m.Messages[len(m.Messages)-1] = r.bytes(true, false)
	}
	r.skipTags()
}

// Append implements Message.
func (m *RaftMessagesRequest) Append(dst []byte, _ int16) []byte {
	dst = AppendCompactString(dst, m.ClusterId)
	dst = AppendInt32(dst, m.NodeId)
	dst = AppendUUID(dst, m.DirectoryId)
	dst = appendLength(dst, len(m.Messages), false, true)
	for _, b := range m.Messages {
		dst = AppendCompactBytes(dst, b)
	}
	return append(dst, 0)
}

// RaftMessagesResponse reports whether the messages were accepted. Raft's own replies are
// messages too.
type RaftMessagesResponse struct {
	ErrorCode    ErrorCode
	ErrorMessage *string
	// Standing is the response to a request without messages; nil from releases that do not have
	// it.
	Standing *RaftStanding
}

// RaftStanding describes a controller's metadata log.
type RaftStanding struct {
	LeaderId  int32 // node id of the leader it follows, -1 for none
	LastEpoch int32 // of its last entry
	LastIndex int64
	// ForkIndex and ForkEpoch are the last entry that the log has in common with controllers that
	// were left behind when the quorum continued without them; 0 if there is none.
	ForkIndex int64
	ForkEpoch int32
	// Sole is set if no other controller ever had this log.
	Sole bool
}

// tagStanding is the tag of Standing, standingBytes its size.
const (
	tagStanding   = 0
	standingBytes = 4 + 4 + 8 + 8 + 4 + 1
)

// SetDefaults implements Message.
func (m *RaftMessagesResponse) SetDefaults() { *m = RaftMessagesResponse{} }

// Decode implements Message.
func (m *RaftMessagesResponse) Decode(r *Reader, _ int16) {
	m.SetDefaults()
	m.ErrorCode = ErrorCode(r.Int16())
	m.ErrorMessage = r.nullableString(true, true)
	for tags := r.tags(); tags.next(r); {
		if tags.tag == tagStanding {
			m.Standing = &RaftStanding{
				LeaderId: r.Int32(), LastEpoch: r.Int32(), LastIndex: r.Int64(), ForkIndex: r.Int64(), ForkEpoch: r.Int32(), Sole: r.Bool(),
			}
		}
		tags.skip(r) // of a later release
	}
}

// Append implements Message.
func (m *RaftMessagesResponse) Append(dst []byte, _ int16) []byte {
	dst = AppendInt16(dst, int16(m.ErrorCode))
	dst = AppendNullableCompactString(dst, m.ErrorMessage)
	s := m.Standing
	if s == nil {
		return append(dst, 0)
	}
	dst = append(dst, 1, tagStanding, standingBytes)
	dst = AppendInt32(AppendInt32(dst, s.LeaderId), s.LastEpoch)
	dst = AppendInt64(AppendInt64(dst, s.LastIndex), s.ForkIndex)
	return AppendBool(AppendInt32(dst, s.ForkEpoch), s.Sole)
}
