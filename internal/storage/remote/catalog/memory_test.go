package catalog_test

import (
	"errors"
	"fmt"
	"runtime/debug"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
)

// The garbage collector must not take a backup for damaged because this process is too small to read it.
func TestDescriptorBeyondTheMemoryLimitIsNotDamage(t *testing.T) {
	_, store := newCluster(t)
	defer debug.SetMemoryLimit(debug.SetMemoryLimit(512 << 20))
	_, err := catalog.ReadObject(t.Context(), store, wire.UUID{}, objstore.Object{Name: "huge", Size: 900 << 20})
	if !strings.Contains(fmt.Sprint(err), "huge in the object store needs more than 256 MiB") || errors.Is(err, catalog.ErrDamaged) {
		t.Error(err)
	}
}
