package api

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/brolga-io/brolga/internal/base/logging"
	"github.com/brolga-io/brolga/internal/broker/share"
	"github.com/brolga-io/brolga/internal/broker/txn"
	"github.com/brolga-io/brolga/internal/model/adminapi"
	"github.com/brolga-io/brolga/internal/model/auth"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// auditBuffer is an audit log in memory.
type auditBuffer struct {
	mu   sync.Mutex
	text strings.Builder
}

func (b *auditBuffer) logger() *slog.Logger { return slog.New(slog.NewJSONHandler(b, nil)) }

func (b *auditBuffer) Write(line []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.text.Write(line)
}

// take returns the events since the last call.
func (b *auditBuffer) take() string {
	b.mu.Lock()
	defer b.mu.Unlock()
	defer b.text.Reset()
	return b.text.String()
}

// TestEveryAdminOperationIsAudited fails for an operation that writes no event, unless it is listed as making no
// administrative change. Package node has the same test for the Kafka APIs.
func TestEveryAdminOperationIsAudited(t *testing.T) {
	exempt := []string{
		adminapi.BackupTopicsOperation, adminapi.RestorePlanOperation, adminapi.RestoreExpiryOperation, adminapi.RestoreSpaceOperation,
		adminapi.MirrorPeerOperation, adminapi.SchemaHighestOperation,
		txn.SettledOperation, share.ResumeOperation, adminapi.DiskFailureOperation,
		adminapi.ContinueSkipOperation, // the event of the skip has its jobs
		// The schema registry audits the requests that lead to these.
		adminapi.SchemaReserveOperation, adminapi.SchemaRecordOperation, adminapi.SchemaCheckpointOperation,
	}
	for outcome, authorizer := range map[string]*auth.Authorizer{"Failed": nil, "Denied": {}} {
		var events auditBuffer
		b := newDataBroker(t)
		b.api.Authorizer, b.api.Balancer, b.api.Events = authorizer, echoBalancer{}, events.logger()
		for name, h := range adminOperations() {
			if h.permission == auth.Describe || h.permission == auth.DescribeConfigs || slices.Contains(exempt, name) {
				continue
			}
			arguments := `["x"]`
			if jobOperations[name] { // its permission depends on them
				arguments = `{"group":"g","offsets":[7]}`
			}
			b.client().roundTrip(&wire.AdminRequest{Operation: name, Arguments: []byte(arguments)}, 0, &wire.DocumentResponse{})
			want := fmt.Sprintf(`"request":%q,"outcome":%q,"details":%s`, name, outcome, arguments)
			if got := events.take(); !strings.Contains(got, want) {
				t.Errorf("%q lacks %s", got, want)
			}
		}
	}
}

func TestRejectedChangesCannotHideAnother(t *testing.T) {
	var events auditBuffer
	b := newDataBroker(t)
	b.api.Authorizer, b.api.Events = &auth.Authorizer{}, events.logger()
	b.topic("t", 1)
	b.apply(allow(1, 2, "t", auth.Delete))
	var req wire.DeleteRecordsRequest
	for i := range 1000 {
		partitions := []wire.DeleteRecordsRequestDeleteRecordsPartition{{}, {PartitionIndex: 1}}
		req.Topics = append(req.Topics, wire.DeleteRecordsRequestDeleteRecordsTopic{Name: strconv.Itoa(i), Partitions: partitions})
	}
	req.Topics[999].Name = "t"
	b.client().roundTrip(&req, 2, &wire.DeleteRecordsResponse{})
	got := events.take()
	for _, want := range []string{`"outcome":"Partial","resourceName":"t"`, `"omitted":979`} {
		if !strings.Contains(got, want) {
			t.Errorf("the events lack %s:\n%s", want, got)
		}
	}
	if len(got) > 32<<10 {
		t.Errorf("the events have %d bytes, want at most 32 KiB", len(got))
	}
}

// blockedMirrors is a Mirrors whose promotions meet an obstacle unless the mirror is named "ready".
type blockedMirrors struct{ Mirrors }

func (blockedMirrors) Promote(_ context.Context, q adminapi.MirrorChange) (adminapi.MirrorResult, error) {
	return adminapi.MirrorResult{Done: q.Name == "ready"}, nil
}

func TestMirrorEventsShowWhetherAnythingChanged(t *testing.T) {
	var events auditBuffer
	b := newDataBroker(t)
	b.api.Mirrors, b.api.Events = blockedMirrors{}, events.logger()
	for arguments, want := range map[string]logging.Outcome{
		`{"name":"ready"}`: logging.Succeeded, `{"name":"lagging"}`: logging.Failed, `{"name":"ready","dryRun":true}`: "",
	} {
		req := &wire.AdminRequest{Operation: adminapi.MirrorPromoteOperation, Arguments: []byte(arguments)}
		b.client().roundTrip(req, 0, &wire.DocumentResponse{})
		if got := events.take(); !strings.Contains(got, string(want)) || (want == "" && got != "") {
			t.Errorf("%s: got %q, want the outcome %q", arguments, got, want)
		}
	}
}
