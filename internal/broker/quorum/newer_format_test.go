package quorum

import (
	"encoding/binary"
	"errors"
	"hash/crc32"
	"path/filepath"
	"testing"
	"testing/synctest"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/base/vfs/vfstest"
)

// Files written by a later release must be rejected with an explanatory error and left unchanged, even by observers,
// which may delete corrupt files.
func TestNewerFormatIsNotModified(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		fs := vfstest.NewMem()
		n := mustOpen(t, aloneOptions(t, fs))
		n.write(n.role.wait(), "a")
		n.close()
		path := filepath.Join(metadataDir, hardStateName)
		b, err := vfs.ReadFile(fs, path, 1<<20)
		if err != nil {
			t.Fatal(err)
		}
		binary.BigEndian.PutUint16(b[len(hardStateMagic):], hardStateVersion+1)
		binary.BigEndian.PutUint32(b[len(b)-4:], crc32.Checksum(b[:len(b)-4], castagnoli()))
		if err := vfs.WriteFileAtomic(fs, path, b); err != nil {
			t.Fatal(err)
		}
		o := aloneOptions(t, fs)
		o.Disposable = true
		if _, err := openNode(t, o); !errors.Is(err, ErrNewerFormat) {
			t.Errorf("opened: %v", err)
		}
		if after, err := vfs.ReadFile(fs, path, 1<<20); err != nil || string(after) != string(b) {
			t.Errorf("the file has changed (%v)", err)
		}
	})
	if _, _, err := decodeConfig([]byte{configVersion + 1}); !errors.Is(err, ErrNewerFormat) {
		t.Errorf("a list of controllers: %v", err)
	}
}
