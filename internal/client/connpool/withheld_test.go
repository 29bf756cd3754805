package connpool

import (
	"context"
	"errors"
	"io"
	"os"
	"syscall"
	"testing"

	"github.com/twmb/franz-go/pkg/kerr"
	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
)

func TestOnlyAWorkingBrokerWithholds(t *testing.T) {
	for name, c := range map[string]struct {
		results []error // of successive requests
		want    error
	}{
		"closes twice":   {[]error{io.EOF, nil, io.EOF, nil}, failure.ErrWithheld},
		"closes once":    {[]error{io.EOF, nil, nil}, nil},
		"has crashed":    {[]error{io.EOF, syscall.ECONNREFUSED}, io.EOF},
		"times out":      {[]error{os.ErrDeadlineExceeded}, os.ErrDeadlineExceeded},
		"has a bad disk": {[]error{nil}, nil},
	} {
		send := Optional(func(context.Context, kmsg.Request) (kmsg.Response, error) {
			err := c.results[0]
			c.results = c.results[1:]
			return &kmsg.DescribeLogDirsResponse{Dirs: []kmsg.DescribeLogDirsResponseDir{{ErrorCode: kerr.KafkaStorageError.Code}}}, err
		})
		if _, err := send.Request(t.Context(), kmsg.NewPtrDescribeLogDirsRequest()); !errors.Is(err, c.want) {
			t.Errorf("a broker that %s: got %v, want %v", name, err, c.want)
		}
	}
}
