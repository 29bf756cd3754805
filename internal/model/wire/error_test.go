package wire

import (
	"errors"
	"testing"
)

func TestErrorHasCodeAndMessage(t *testing.T) {
	for want, err := range map[string]error{
		"Broker 3.":            Errorf(InvalidRequest, "Broker %d.", 3),
		"100%":                 (&DocumentResponse{ErrorCode: InvalidRequest, ErrorMessage: new("100%")}).Err(),
		InvalidRequest.Error(): (&DocumentResponse{ErrorCode: InvalidRequest}).Err(),
	} {
		if e, ok := errors.AsType[*Error](err); !ok || e.Error() != want {
			t.Errorf("got %#v, want an *Error with the message %q", err, want)
		}
		if !errors.Is(err, InvalidRequest) {
			t.Errorf("got %#v, want the code InvalidRequest", err)
		}
	}
	if err := new(DocumentResponse).Err(); err != nil {
		t.Errorf("a successful response has the error %v", err)
	}
}
