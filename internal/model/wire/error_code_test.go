package wire

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
)

func TestErrorCodes(t *testing.T) {
	for _, c := range []struct {
		code      ErrorCode
		number    int
		name      string
		retriable bool
	}{
		{UnknownServerError, -1, "UNKNOWN_SERVER_ERROR", false},
		{None, 0, "NONE", false},
		{OffsetOutOfRange, 1, "OFFSET_OUT_OF_RANGE", false},
		{NotLeaderOrFollower, 6, "NOT_LEADER_OR_FOLLOWER", true},
		{InvalidTopicException, 17, "INVALID_TOPIC_EXCEPTION", false},
		{UnknownTopicId, 100, "UNKNOWN_TOPIC_ID", true},
		{GroupDeletionFailed, 134, "GROUP_DELETION_FAILED", false},
		{StreamsTopologyDescriptionUpdateFailed, 135, "STREAMS_TOPOLOGY_DESCRIPTION_UPDATE_FAILED", false},
	} {
		if int(c.code) != c.number {
			t.Errorf("%s has number %d, want %d", c.name, c.code, c.number)
		}
		if got := c.code.Name(); got != c.name {
			t.Errorf("code %d has the name %s, want %s", c.number, got, c.name)
		}
		if got := c.code.Retriable(); got != c.retriable {
			t.Errorf("%s: Retriable() = %t, want %t", c.name, got, c.retriable)
		}
	}
}

func TestUnknownErrorCode(t *testing.T) {
	for _, code := range []ErrorCode{-2, ErrorCode(len(errorCodes)), 32767, -32768} {
		if code.Retriable() {
			t.Errorf("unknown code %d is retriable", code)
		}
		if !strings.Contains(code.Name(), fmt.Sprint(int(code))) {
			t.Errorf("unknown code %d has the name %q, want the number in it", code, code.Name())
		}
		if code.Error() == "" {
			t.Errorf("unknown code %d has no message", code)
		}
	}
}

func TestErrorCodeIsAnError(t *testing.T) {
	err := fmt.Errorf("topic t: %w", UnknownTopicOrPartition)
	var code ErrorCode
	if !errors.Is(err, UnknownTopicOrPartition) {
		t.Errorf("errors.Is does not find the code in %q", err)
	}
	if !errors.As(err, &code) || code != 3 {
		t.Errorf("errors.As finds code %d in %q, want 3", code, err)
	}
	if got := UnknownTopicOrPartition.Error(); got != "This server does not host this topic-partition." {
		t.Errorf("message %q", got)
	}
}

// TestErrorCodesAgainstKerr compares the error codes with franz-go's independent table, in which a few codes
// intentionally differ from Kafka in retriability.
func TestErrorCodesAgainstKerr(t *testing.T) {
	for code := UnknownServerError; int(code) < len(errorCodes)-1; code++ {
		theirs := kerr.TypedErrorForCode(int16(code))
		if code == None || code == NotLeaderOrFollower || theirs == nil {
			continue // kerr keeps the old name of NOT_LEADER_OR_FOLLOWER
		}
		if theirs.Message != code.Name() {
			t.Errorf("code %d is %s, but %s in kerr", code, code.Name(), theirs.Message)
		}
	}
}
