package api

import (
	"fmt"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// otherErrors has the codes that are not in clientErrorKinds, by reason.
var otherErrors = map[string][]wire.ErrorCode{
	"success, or a step of a protocol that clients handle by themselves": {
		wire.None, wire.IllegalGeneration, wire.RebalanceInProgress, wire.MemberIdRequired,
		wire.FencedMemberEpoch, wire.StaleMemberEpoch, wire.ConcurrentTransactions, wire.UnstableOffsetCommit,
		wire.ThrottlingQuotaExceeded, wire.FetchSessionIdNotFound, wire.InvalidFetchSessionEpoch, wire.FetchSessionTopicIdError,
		wire.UnknownTopicId, wire.InconsistentTopicId, wire.UnknownSubscriptionId, wire.TelemetryTooLarge, wire.InvalidRecordState,
		wire.ShareSessionNotFound, wire.InvalidShareSessionEpoch, wire.RebootstrapRequired,
	},
	"a leader change, or the consequence of another error": {
		wire.LeaderNotAvailable, wire.NotLeaderOrFollower, wire.CoordinatorLoadInProgress, wire.NotCoordinator, wire.NotController,
		wire.FencedLeaderEpoch, wire.UnknownLeaderEpoch, wire.OffsetNotAvailable, wire.OutOfOrderSequenceNumber,
		wire.DuplicateSequenceNumber, wire.UnknownProducerId, wire.OperationNotAttempted, wire.TransactionAbortable,
	},
	"a problem of the cluster": {
		wire.UnknownServerError, wire.RequestTimedOut, wire.BrokerNotAvailable, wire.ReplicaNotAvailable, wire.NetworkException,
		wire.CoordinatorNotAvailable, wire.NotEnoughReplicas, wire.NotEnoughReplicasAfterAppend, wire.KafkaStorageError,
		wire.ListenerNotFound, wire.ShareSessionLimitReached, wire.StreamsTopologyDescriptionUpdateFailed,
	},
	"the result of an administrator's command": {
		wire.TopicAlreadyExists, wire.SecurityDisabled, wire.LogDirNotFound, wire.ReassignmentInProgress,
		wire.DelegationTokenAuthDisabled, wire.DelegationTokenNotFound, wire.DelegationTokenOwnerMismatch,
		wire.DelegationTokenRequestNotAllowed, wire.DelegationTokenExpired, wire.InvalidPrincipalType, wire.NonEmptyGroup,
		wire.TopicDeletionDisabled, wire.PreferredLeaderNotAvailable, wire.EligibleLeadersNotAvailable, wire.ElectionNotNeeded,
		wire.NoReassignmentInProgress, wire.GroupSubscribedToTopic, wire.ResourceNotFound, wire.DuplicateResource,
		wire.UnacceptableCredential, wire.InvalidUpdateVersion, wire.FeatureUpdateFailed, wire.TransactionalIdNotFound,
		wire.MismatchedEndpointType, wire.UnsupportedEndpointType, wire.DuplicateVoter, wire.VoterNotFound, wire.GroupDeletionFailed,
		wire.ControllerIdNotRegistered,
	},
	"sent only to other nodes, or never": {
		wire.InvalidFetchSize, wire.StaleControllerEpoch, wire.UnsupportedForMessageFormat, wire.TransactionCoordinatorFenced,
		wire.StaleBrokerEpoch, wire.InconsistentVoterSet, wire.PrincipalDeserializationFailure, wire.SnapshotNotFound,
		wire.PositionOutOfRange, wire.DuplicateBrokerRegistration, wire.BrokerIdNotRegistered, wire.InconsistentClusterId,
		wire.IneligibleReplica, wire.NewLeaderElected, wire.OffsetMovedToTieredStorage, wire.UnknownControllerId,
		wire.InvalidRegistration, wire.FencedStateEpoch, wire.InvalidVoterKey,
	},
	"recorded by the authorization check": {
		wire.DelegationTokenAuthorizationFailed,
	},
}

func TestEveryErrorCodeHasADecision(t *testing.T) {
	t.Parallel()
	var others []wire.ErrorCode
	for _, codes := range otherErrors {
		others = append(others, codes...)
	}
	for code := wire.UnknownServerError; code.Known(); code++ {
		if _, recorded := clientErrorKinds[code]; recorded == slices.Contains(others, code) {
			t.Errorf("%s must be in either clientErrorKinds or otherErrors", code.Name())
		}
	}
}

func TestWhichErrorsMakeAFailingClient(t *testing.T) {
	t.Parallel()
	const now = 1_000_000
	for name, c := range map[string]struct {
		code       wire.ErrorCode
		clientID   string
		secondsAgo []int64
		failing    bool
	}{
		"repeated":         {wire.InvalidRecord, "app", []int64{1, 1, 1}, true},
		"rare":             {wire.InvalidRecord, "app", []int64{601, 30, 1}, false},
		"a slow producer":  {wire.InvalidRecord, "app", []int64{71, 36, 1}, true},
		"fixed":            {wire.InvalidRecord, "app", []int64{63, 62, 61}, false},
		"expired sessions": {sessionExpired, "app", []int64{40, 20, 1}, false},
		"one fencing":      {wire.ProducerFenced, "app", []int64{3, 3, 2, 2, 1}, false},
		"constant fencing": {wire.ProducerFenced, "app", []int64{13, 11, 9, 7, 5, 3, 1}, true},
		"the console":      {wire.SaslAuthenticationFailed, adminapi.ConsoleClientID, []int64{3, 2, 1}, false},
	} {
		var l clientErrorLog
		for _, age := range c.secondsAgo {
			l.record(newClientError(auth.Request{}, wire.APIKeyProduce, c.clientID, c.code, ""), now-age*time.Second.Milliseconds())
		}
		if entry := new(API).describeClientError(&Call{NowMs: now}, &l.recent(now)[0]); entry.Failing() != c.failing {
			t.Errorf("%s: %+v", name, entry)
		}
	}
}

func TestProducersWithChangingClientIDsAreFailing(t *testing.T) {
	t.Parallel()
	const now = 1_000_000
	for apiKey, clients := range map[int16]int{wire.APIKeyProduce: 3, wire.APIKeyMetadata: maxErrorsPerOwner + 2} {
		var l clientErrorLog
		for i := range clients {
			l.record(newClientError(auth.Request{}, apiKey, fmt.Sprint("producer-", i), wire.InvalidTopicException, ""), now)
			all := l.recent(now)
			if entry := new(API).describeClientError(&Call{NowMs: now}, &all[len(all)-1]); entry.Failing() != (i == clients-1) {
				t.Errorf("client %d of %d: %+v", i, clients, entry)
			}
		}
		if all := l.recent(now); (all[len(all)-2].failuresMs[0] == 0) != (clients == 3) {
			t.Errorf("the previous client ID should count only in a fleet: %+v", all[len(all)-2])
		}
	}
}

func TestLookupsOfMissingTopicsDoNotDisplaceErrors(t *testing.T) {
	t.Parallel()
	for hosts, victim := range map[int]auth.Principal{1: auth.Anonymous, 2 * maxClientErrors: {Type: "User", Name: "ada"}} {
		var l clientErrorLog
		host := func(i int) netip.Addr { return netip.AddrFrom4([4]byte{10, 0, byte(i >> 8), byte(i)}) }
		l.record(newClientError(auth.Request{Principal: victim, Host: host(0)}, wire.APIKeyProduce, "app", wire.InvalidRecord, ""), 1)
		for i := range 2 * maxClientErrors {
			q := auth.Request{Principal: auth.Anonymous, Host: host(i % hosts), Name: fmt.Sprint(i)}
			l.record(newClientError(q, wire.APIKeyMetadata, "other", wire.UnknownTopicOrPartition, ""), 2)
		}
		if !slices.ContainsFunc(l.recent(2), func(d clientError) bool { return d.code == wire.InvalidRecord }) {
			t.Errorf("%d hosts have displaced the entry", hosts)
		}
	}
}
