package console

import (
	"io"
	"net/http"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"

	"github.com/brolga-io/brolga/internal/client/failure"
)

func TestLostBrokerIsNotAnInternalError(t *testing.T) {
	_, unknown := newTestEnv(t).client().Broker(99).Request(t.Context(), kmsg.NewPtrMetadataRequest())
	for _, err := range []error{unknown, io.EOF} {
		if f, _ := failure.Explain(err); f.Status != http.StatusBadGateway {
			t.Errorf("%v: got %+v", err, f)
		}
	}
}
