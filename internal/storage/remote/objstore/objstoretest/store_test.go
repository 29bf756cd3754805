package objstoretest

import (
	"errors"
	"testing"

	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

func TestLateCreateLosesToARival(t *testing.T) {
	c, ctx := New(), t.Context()
	slow := &Client{Bucket: c.Bucket, Inject: func(Op, string) Fault { return Fault{Late: true} }}
	for _, name := range []string{"contested", "free"} {
		if err := slow.Create(ctx, name, []byte("late")); !errors.Is(err, ErrInjected) {
			t.Fatal(err)
		}
	}
	if err := errors.Join(objstore.CheckCreate(ctx, c), c.Create(ctx, "contested", []byte("rival"))); err != nil {
		t.Fatal(err)
	}
	c.ApplyLate()
	for name, want := range map[string]string{"contested": "rival", "free": "late"} {
		if got, err := c.Read(ctx, name, 5); string(got) != want {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
}
