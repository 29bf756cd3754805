package api

import (
	"bytes"
	"context"
	"slices"

	"github.com/brolga-io/brolga/internal/broker/memory"
	"github.com/brolga-io/brolga/internal/broker/server"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// shareFetch handles ShareFetch (key 78), versions 1–2 (KIP-932).
//
//	v2  strict record limit (KIP-1206), lock renewal (KIP-1222)
//
// It fails with UNSUPPORTED_VERSION while the feature share.version is 0. The records are sent directly from the log
// file, as in Fetch, unless they are a small part of their batches. A partition without records or an error appears only in
// the response to the request that adds it to the session. Difference from Kafka: the acquired ranges of a read_committed
// group include neither aborted records nor control batches.
func shareFetch(a *API, c *Call, body *wire.Reader, out *server.Response) error {
	var req wire.ShareFetchRequest
	if err := a.decode(c, body, &req); err != nil {
		return err
	}
	req.MaxWaitMs = c.limitWait(req.MaxWaitMs)

	var resp wire.ShareFetchResponse
	resp.SetDefaults()
	if code := a.checkShare(c, req.GroupId, req.MemberId); code != wire.None {
		a.rejectShareFetch(c, &resp, code, out)
		return nil
	}

	limited := a.beginFetchQuota(c)
	if limited != nil {
		limited.restrictShareFetch(&req)
		defer limited.end(out)
	}

	fetched, err := a.Shares.Fetch(c.Conn, &req, func(topic string) bool { return a.admitShareReader(c, topic) })
	if err != nil {
		a.rejectShareFetch(c, &resp, errorCode(err), out)
		return nil
	}
	out.Owner = fetched // the server releases it when it has finished with the response
	c.waited = fetched.Waited

	resp.OffersPostponing = req.WantsPostponing
	a.fillShareFetch(c, &resp, fetched)
	a.countShareFetch(c, fetched)
	if limited != nil {
		limited.chargeShareFetch(fetched)
	}

	resp.ThrottleTimeMs = a.throttleTimeMs(c)
	out.B = resp.Append(out.B, c.Version)
	addShareFiles(out, &resp, fetched)
	return nil
}

// WithDecoder implements share.LeaderOptions.WithDecoder with the queues in which producers wait.
func (a *API) WithDecoder(owner memory.Owner, ordinary bool, work func()) {
	decoders := a.heavyDecoders
	if ordinary {
		decoders = a.lightDecoders
	}

	_ = decoders.Acquire(context.Background(), owner, 1) // it fails only if the context ends
	defer decoders.Release(owner, 1)
	work()
}

// rejectShareFetch encodes the response to a request that has failed as a whole.
func (a *API) rejectShareFetch(c *Call, resp *wire.ShareFetchResponse, code wire.ErrorCode, out *server.Response) {
	resp.ErrorCode, resp.ThrottleTimeMs = code, a.throttleTimeMs(c)
	c.row.countError(code)
	out.B = resp.Append(out.B, c.Version)
}

// checkShare rejects a request if share groups are disabled, the client may not read the group, or the member ID is
// invalid.
func (a *API) checkShare(c *Call, group, member *string) wire.ErrorCode {
	switch {
	case !servesShareGroups(c):
		return wire.UnsupportedVersion
	case group == nil:
		return wire.InvalidRequest
	case !a.checkAccess(c, auth.Read, auth.Group, *group):
		return wire.GroupAuthorizationFailed
	case member != nil && isLongMemberID(*member):
		return wire.InvalidRequest
	}
	return wire.None
}

// fillShareFetch builds the response and counts its error codes. It sorts the fetched parts into the order of the response.
func (a *API) fillShareFetch(c *Call, resp *wire.ShareFetchResponse, fetched *share.Fetch) {
	resp.AcquisitionLockTimeoutMs = fetched.LockMs
	var tally errorCounts
	var hints []int32

	// The files are sent in the order of the parts, so the partitions of a topic must be adjacent.
	slices.SortStableFunc(fetched.Parts, func(x, y share.FetchedPart) int { return bytes.Compare(x.Topic[:], y.Topic[:]) })
	for i := range fetched.Parts {
		part := &fetched.Parts[i]
		part.Err = a.authorizeShareError(c, part.Topic, part.Err)
		part.AckErr = a.authorizeShareError(c, part.Topic, part.AckErr)
		row := wire.ShareFetchResponsePartitionData{
			PartitionIndex:          part.Number,
			ErrorCode:               errorCode(part.Err),
			AcknowledgeErrorCode:    errorCode(part.AckErr),
			AcknowledgeErrorMessage: rejectionMessage(part.AckErr),
			Records:                 noRecords,
			CurrentLeader:           wire.ShareFetchResponseLeaderIdAndEpoch{LeaderId: metadata.NoLeader, LeaderEpoch: -1},
		}

		tally.add(row.ErrorCode)
		if row.AcknowledgeErrorCode != wire.None {
			tally.add(row.AcknowledgeErrorCode)
		}

		if n := part.Records.Len(); n > 0 {
			row.Records, row.RecordsSize = nil, int32(n) // the records are sent from the file
		}
		for _, acquired := range part.Acquired {
			row.AcquiredRecords = append(row.AcquiredRecords, wire.ShareFetchResponseAcquiredRecords{
				FirstOffset: acquired.First, LastOffset: acquired.Last, DeliveryCount: acquired.Count,
			})
		}

		if leader := a.leaderHint(c, part.Topic, part.Number, row.ErrorCode, row.AcknowledgeErrorCode); leader != nil {
			row.CurrentLeader.LeaderId, row.CurrentLeader.LeaderEpoch = leader.Leader, leader.LeaderEpoch
			hints = append(hints, leader.Leader)
		}

		if i == 0 || fetched.Parts[i-1].Topic != part.Topic {
			resp.Responses = append(resp.Responses, wire.ShareFetchResponseShareFetchableTopicResponse{TopicId: part.Topic})
		}
		topic := &resp.Responses[len(resp.Responses)-1]
		topic.Partitions = append(topic.Partitions, row)
	}

	if len(fetched.Parts) == 0 {
		tally.add(wire.None)
	}
	c.row.countErrors(&tally)

	for _, e := range nodeEndpoints(c.Image, c.Conn.Listener(), hints) {
		resp.NodeEndpoints = append(resp.NodeEndpoints, wire.ShareFetchResponseNodeEndpoint{
			NodeId: e.id, Host: e.host, Port: e.port, Rack: e.rack,
		})
	}
}

// authorizeShareError replaces the error of a partition if the client may not read its topic. share.Leader authorizes only the
// partitions on this broker, and the errors for others would reveal whether they exist and who leads them.
func (a *API) authorizeShareError(c *Call, topic wire.UUID, err error) error {
	if err == nil || err == wire.TopicAuthorizationFailed {
		return err
	}
	if t := c.Image.TopicByID(topic); t != nil && !a.checkTopicAccess(c, auth.Read, t.Name) {
		return wire.TopicAuthorizationFailed
	}
	return err
}

// leaderHint returns the partition's current state as a leader hint. It returns nil unless one of the codes indicates a
// leader change and this broker is not the leader.
func (a *API) leaderHint(c *Call, topic wire.UUID, number int32, codes ...wire.ErrorCode) *metadata.Partition {
	for _, code := range codes {
		if code != wire.NotLeaderOrFollower && code != wire.FencedLeaderEpoch {
			continue
		}
		if t := c.Image.TopicByID(topic); t != nil {
			if p := t.Partition(number); p != nil && p.Leader != a.BrokerID {
				return p
			}
		}
	}
	return nil
}

// addShareFiles inserts the records into the encoded response.
func addShareFiles(out *server.Response, resp *wire.ShareFetchResponse, fetched *share.Fetch) {
	i := 0
	for t := range resp.Responses {
		for p := range resp.Responses[t].Partitions {
			if row := &resp.Responses[t].Partitions[p]; row.RecordsSize > 0 {
				out.AddFile(row.RecordsAt, sharedRecords{&fetched.Parts[i]})
			}
			i++
		}
	}
}

// sharedRecords implements server.FileSlice.
type sharedRecords struct{ *share.FetchedPart }

func (r sharedRecords) Len() int { return r.Records.Len() }

func (r sharedRecords) Region() (fd uintptr, pos int64, ok bool) {
	file, pos, _ := r.Records.File()
	if file == nil {
		return 0, 0, false
	}
	return file.Fd(), pos, true
}
