package healthcheck

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"strconv"
	"syscall"
	"time"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/base/sched"
	"github.com/brolga-io/brolga/internal/base/wording"
	"github.com/brolga-io/brolga/internal/client/clusterinfo"
	"github.com/brolga-io/brolga/internal/client/connpool"
	"github.com/brolga-io/brolga/internal/client/failure"
	"github.com/brolga-io/brolga/internal/client/jsontype"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/health"
	"github.com/brolga-io/brolga/internal/storage/logdir/diskspace"
)

// slowProbeInterval is how often the log directories and the certificate of a broker are checked.
const slowProbeInterval = 3 * time.Second

// ping checks whether the broker responds. It clears the state of the quorum, which checkController sets again.
func (e *endpoint) ping(ctx context.Context, prober *Prober, retry bool) {
	started := prober.Now()
	e.noController, e.quorum = false, kmsg.DescribeQuorumResponseTopicPartition{}
	e.err = attempt(ctx, retry, func(ctx context.Context) error { return e.describeCluster(ctx, prober) })
	if e.err == nil {
		e.failingSince = time.Time{}
		return
	}

	if e.failingSince.IsZero() {
		e.failingSince = started
	}

	// The details are discarded, so that they are requested again after the outage.
	e.reserve, e.clock = nil, nil
	e.dirs = nil
	e.dirsAt = time.Time{}
	e.tlsAt = time.Time{}
	e.store, e.storeAt = nil, time.Time{}
	e.notAfter = expiredAt(e.err)
}

// probe updates e, which holds the previous result, by contacting the broker.
func (e *endpoint) probe(ctx context.Context, prober *Prober) {
	started, hadController := prober.Now(), !e.noController
	e.ping(ctx, prober, e.responds()) // an endpoint that failed in the previous probe gets no retry
	if !e.responds() {
		return
	}

	if !e.plaintext && started.Sub(e.tlsAt) >= slowProbeInterval {
		_ = attempt(ctx, false, func(ctx context.Context) error { return e.readCertificate(ctx, prober) }) // repeated by the next probe
	}

	if e.describeDenied {
		return
	}

	if e.id != unknownBroker && started.Sub(e.dirsAt) >= slowProbeInterval {
		_ = attempt(ctx, false, func(ctx context.Context) error { // the last sample expires
			if err := e.readReplicaStatus(ctx, prober); err != nil {
				return err
			}
			key := failure.DenialKey{Request: "DescribeLogDirs", Resource: e.address}
			err := prober.denials.UnlessDenied(key, prober.Now, func() error { return e.describeLogDirs(ctx, prober) })
			e.dirsHidden = failure.Hidden(err)
			if e.dirsHidden {
				e.dirs, e.dirsAt = nil, prober.Now()
			}
			return err
		})
	}

	// A broker without object storage is asked once a minute. One that is still testing its store is asked by each probe.
	age := started.Sub(e.storeAt)
	storeDue := e.store != nil && (age >= slowProbeInterval || e.testingStore)
	if e.id != unknownBroker && (storeDue || age >= time.Minute) {
		_ = attempt(ctx, false, func(ctx context.Context) error { return e.readStorageStatus(ctx, prober) }) // the last sample expires
	}

	e.checkController(ctx, prober, hadController)
}

// readReplicaStatus reads the broker's own report, and compares its clock with the local one.
func (e *endpoint) readReplicaStatus(ctx context.Context, prober *Prober) error {
	sent := prober.Now()
	if err := callIfSupported(ctx, e.broker, adminapi.ReplicaStatusOperation, &e.replicas); err != nil {
		return err
	}

	// The broker has read its clock at some time during the request. A slow one, as after a pause of either side, says too little.
	if uncertainty := prober.Now().Sub(sent) / 2; e.replicas.ClockMs != 0 && uncertainty <= health.MaxClockError {
		e.clock = &health.ClockOffset{Broker: e.id, Ahead: time.UnixMilli(e.replicas.ClockMs).Sub(sent) - uncertainty}
	}
	return nil
}

// checkController determines whether the broker can reach an active controller.
func (e *endpoint) checkController(ctx context.Context, prober *Prober, retry bool) {
	err := prober.denials.UnlessDenied(failure.DenialKey{Request: "DescribeQuorum", Resource: e.address}, prober.Now, func() error {
		return attempt(ctx, retry, func(ctx context.Context) error { return e.describeQuorum(ctx, prober) })
	})

	e.quorumHidden = false
	switch {
	case err == nil:
	case failure.Unsupported(err):
		e.noController = e.controller < 0 // with ZooKeeper, the metadata names the controller
	case failure.Hidden(err):
		e.quorumHidden = true
	default:
		e.ping(ctx, prober, false) // the broker itself may have failed in the meantime
		e.noController = e.responds()
	}
}

// describeQuorum sends a request that the broker has to forward to the active controller.
func (e *endpoint) describeQuorum(ctx context.Context, prober *Prober) error {
	sent := prober.Now()
	resp, quorum, err := DescribeQuorum(ctx, e.broker.Request)
	if err != nil {
		return err
	}

	e.quorum, e.quorumAt, e.controller = quorum, sent, quorum.LeaderID
	e.voters = nil
	for _, n := range resp.Nodes {
		if len(n.Listeners) > 0 {
			e.voters = append(e.voters, net.JoinHostPort(wording.Clip(n.Listeners[0].Host, 300), fmt.Sprint(n.Listeners[0].Port)))
		}
	}
	return nil
}

// describeCluster checks that the broker responds, and reads its list of brokers and the user's
// permissions, so that the probe sends no requests that would be denied and logged.
func (e *endpoint) describeCluster(ctx context.Context, prober *Prober) error {
	req := kmsg.NewPtrDescribeClusterRequest()
	req.IncludeFencedBrokers = true
	// Without DESCRIBE, even the request for the permissions is logged as denied.
	req.IncludeClusterAuthorizedOperations = !prober.Now().Before(e.deniedUntil)
	resp, err := req.RequestWith(ctx, e.broker)
	if err != nil && failure.Unsupported(err) {
		resp, err = describeClusterByMetadata(ctx, e.broker, req.IncludeClusterAuthorizedOperations)
	}
	if err != nil {
		return err
	}

	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return err
	}
	if m := prober.Metadata(); m != nil && m.ClusterID != "" && resp.ClusterID != m.ClusterID {
		return fmt.Errorf("it belongs to cluster %s", resp.ClusterID)
	}

	e.controller, e.live, e.registered = resp.ControllerID, nil, nil
	for _, n := range resp.Brokers {
		broker := clusterinfo.Broker{
			ID: n.NodeID, Host: n.Host, Port: n.Port, Online: !n.IsFenced,
			Rack: jsontype.OrZero(n.Rack),
		}
		if broker.Online {
			e.live = append(e.live, broker)
		}
		if resp.Version >= 2 { // earlier versions cannot list fenced brokers
			e.registered = append(e.registered, broker)
		}
	}

	if req.IncludeClusterAuthorizedOperations {
		operations := resp.ClusterAuthorizedOperations
		reported := operations >= 0
		e.describeDenied = reported && operations&(1<<auth.Describe) == 0
		e.configsDenied = reported && operations&(1<<auth.DescribeConfigs) == 0
		if e.describeDenied {
			e.deniedUntil = prober.Now().Add(failure.DeniedPause)
		}
	}
	return nil
}

// describeClusterByMetadata replaces DescribeCluster for brokers before Kafka 2.8.
func describeClusterByMetadata(ctx context.Context, b *kgo.Broker, operations bool) (*kmsg.DescribeClusterResponse, error) {
	req := kmsg.NewPtrMetadataRequest()
	req.Topics = []kmsg.MetadataRequestTopic{} // nil would mean all topics
	req.IncludeClusterAuthorizedOperations = operations
	m, err := req.RequestWith(ctx, b)
	if err != nil {
		return nil, err
	}

	resp := &kmsg.DescribeClusterResponse{
		ControllerID: m.ControllerID, ClusterAuthorizedOperations: m.AuthorizedOperations,
		ClusterID: jsontype.OrZero(m.ClusterID),
	}
	for _, n := range m.Brokers {
		resp.Brokers = append(resp.Brokers, kmsg.DescribeClusterResponseBroker{NodeID: n.NodeID, Host: n.Host, Port: n.Port, Rack: n.Rack})
	}
	return resp, nil
}

// describeLogDirs reads the state of the log directories without the sizes of their logs.
func (e *endpoint) describeLogDirs(ctx context.Context, prober *Prober) error {
	if e.reserve == nil && !e.configsDenied {
		if err := e.readReserve(ctx); err != nil {
			return err
		}
	}

	req := kmsg.NewPtrDescribeLogDirsRequest()
	req.Topics = []kmsg.DescribeLogDirsRequestTopic{} // nil would mean all partitions
	resp, err := req.RequestWith(ctx, connpool.Optional(e.broker.Request))
	if err == nil && resp.ErrorCode == 0 && len(resp.Dirs) == 0 {
		// The broker either hides its directories, or lists only those of the requested partitions.
		sched.Poll(ctx, Timeout/2, func() bool { return prober.Metadata() != nil })
		if m := prober.Metadata(); m != nil && m.Partitions > 0 {
			resp, err = kmsg.NewPtrDescribeLogDirsRequest().RequestWith(ctx, connpool.Optional(e.broker.Request))
		}
	}
	if err != nil {
		return err
	}
	if err := kerr.ErrorForCode(resp.ErrorCode); err != nil {
		return err
	}

	e.dirs, e.dirsAt = nil, prober.Now()
	for _, d := range resp.Dirs {
		dir := health.LogDir{Broker: e.id, Path: wording.Clip(d.Dir, 500), Offline: d.ErrorCode != 0, Total: d.TotalBytes, Usable: d.UsableBytes}
		dir.Reserve = diskspace.DefaultReserve(d.TotalBytes)
		if e.reserve != nil && *e.reserve >= 0 {
			dir.Reserve = *e.reserve
		}
		e.dirs = append(e.dirs, dir)
	}
	return nil
}

// readStorageStatus reads the state of tiered storage, backups and restores, which Apache Kafka does not report.
func (e *endpoint) readStorageStatus(ctx context.Context, prober *Prober) error {
	status, err := adminapi.Call[adminapi.StorageStatus](ctx, e.broker, adminapi.StorageStatusOperation, nil)
	if adminapi.IsUnsupported(err) {
		e.store, e.storeAt = nil, prober.Now()
		return nil
	} else if err != nil {
		return err
	}

	backups, restore := &adminapi.BackupStatus{}, &adminapi.RestoreStatus{}
	err = callIfSupported(ctx, e.broker, adminapi.RestoreStatusOperation, restore) // a restored cluster need not have a store
	if err == nil && status.ReportsBackups(e.id) {
		err = callIfSupported(ctx, e.broker, adminapi.BackupStatusOperation, backups)
	}
	if err != nil {
		return err
	}

	e.store, e.storeAt = nil, prober.Now()
	e.testingStore = status.Testing
	store := status.Observe(e.id, e.storeAt)
	store.Backups, store.Restore = backups.Observe(restore, e.storeAt), restore.Observe()
	if status.InUse() || store.Backups != nil || store.Restore != (health.Restore{}) {
		e.store = &store
	}
	return nil
}

// callIfSupported runs an operation of the Admin API. It leaves result unchanged if the broker lacks it, as Apache Kafka does.
func callIfSupported[T any](ctx context.Context, b *kgo.Broker, operation string, result *T) error {
	v, err := adminapi.Call[T](ctx, b, operation, nil)
	if err == nil {
		*result = *v
	} else if !adminapi.IsUnsupported(err) {
		return err
	}
	return nil
}

// readReserve reads log.dir.reserve.bytes. Apache Kafka does not have it, and gets the default.
func (e *endpoint) readReserve(ctx context.Context) error {
	const key = "log.dir.reserve.bytes"
	req := kmsg.NewPtrDescribeConfigsRequest()
	req.Resources = []kmsg.DescribeConfigsRequestResource{
		{ResourceType: kmsg.ConfigResourceTypeBroker, ResourceName: strconv.Itoa(int(e.id)), ConfigNames: []string{key}},
	}
	resp, err := req.RequestWith(ctx, connpool.Optional(e.broker.Request))
	if failure.Hidden(err) {
		resp = &kmsg.DescribeConfigsResponse{}
	} else if err != nil {
		return err
	}

	reserve := int64(-1) // selects the default
	for _, r := range resp.Resources {
		for _, c := range r.Configs {
			if c.Name == key && c.Value != nil {
				reserve, _ = strconv.ParseInt(*c.Value, 10, 64) // validated by the broker
			}
		}
	}
	e.reserve = &reserve
	return nil
}

// readCertificate opens a new connection, because established ones outlive both the expiry and the
// replacement of a certificate.
func (e *endpoint) readCertificate(ctx context.Context, prober *Prober) error {
	dial, ok := prober.Pool.Client.OptValue(kgo.Dialer).(connpool.DialFunc)
	if !ok {
		panic("BUG: the Kafka client has no dialer")
	}

	conn, err := dial(ctx, "tcp", e.address)
	if err != nil {
		if at := expiredAt(err); !at.IsZero() {
			e.notAfter, e.tlsAt = at, prober.Now()
		}
		return err
	}
	defer conn.Close()

	secure, ok := conn.(*tls.Conn)
	e.plaintext = !ok
	if e.plaintext {
		return nil
	}

	// The chain expires as soon as any of its certificates does.
	e.notAfter, e.tlsAt = time.Time{}, prober.Now()
	for _, c := range secure.ConnectionState().PeerCertificates {
		if e.notAfter.IsZero() || c.NotAfter.Before(e.notAfter) {
			e.notAfter = c.NotAfter
		}
	}
	return nil
}

// expiredAt returns the expiry of the certificate that caused err, or the zero time.
func expiredAt(err error) time.Time {
	var invalid x509.CertificateInvalidError
	// x509.Expired also covers certificates that are not valid yet.
	if errors.As(err, &invalid) && invalid.Reason == x509.Expired && time.Now().After(invalid.Cert.NotAfter) {
		return invalid.Cert.NotAfter
	}
	return time.Time{}
}

// classify converts the error of a probe.
func classify(address string, err error) *health.Failure {
	classified := &health.Failure{Address: wording.Clip(address, 300)}
	var lookup *net.DNSError
	switch {
	case errors.Is(err, syscall.ECONNREFUSED):
		classified.Kind = health.FailedRefused
	case errors.Is(err, syscall.ECONNRESET), errors.Is(err, syscall.EPIPE):
		classified.Kind = health.FailedReset
	case errors.As(err, &lookup):
		classified.Kind = health.FailedLookup
	case !expiredAt(err).IsZero():
		classified.Kind = health.FailedCertificate
	case isTimeout(err):
		classified.Kind = health.FailedTimeout
	default:
		classified.Detail = wording.Clip(err.Error(), 200)
	}
	return classified
}

// attempt calls request with a timeout, and once more if the connection was closed. If retry is set, it repeats a failed attempt once,
// with a new timeout, unless the broker denies, withholds or does not support the request.
func attempt(ctx context.Context, retry bool, request func(context.Context) error) error {
	const margin = 100 * time.Millisecond // lets the client's timeout expire first
	requestCtx, cancel := context.WithTimeout(ctx, Timeout+margin)
	defer cancel()

	err := request(requestCtx)
	if kgo.IsRetryableBrokerErr(err) && !isTimeout(err) {
		err = request(requestCtx) // the connection was closed, for example by an earlier timeout
	}
	if err != nil && retry && ctx.Err() == nil && !failure.Hidden(err) {
		return attempt(ctx, false, request)
	}
	return err
}

func isTimeout(err error) bool {
	var network net.Error
	return errors.As(err, &network) && network.Timeout() // includes context.DeadlineExceeded
}
