package quorum

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// hardStateName is the name of the file that holds a voter's durable state. It replaces Kafka's quorum-state file; see
// internal/broker/quorum/FORMAT.md for the format.
const hardStateName = "raft-state"

const (
	hardStateMagic    = "brolgaRS"
	hardStateVersion  = 1
	hardStateOverhead = len(hardStateMagic) + 2 + 4 + 4 // magic, version, length, checksum
	maxHardStateBytes = 1 << 20
	maxBindings       = 10_000
	// replicatedKey is the pseudo raft ID under which Replicated is stored among the bindings. No member has this ID.
	replicatedKey = 0
)

// ErrDamagedState means that the raft-state file, which holds the term and the vote, cannot be decoded.
var ErrDamagedState = errors.New("corrupt raft-state file")

// ErrNewerFormat means that the files were written by a newer release. They are not modified.
var ErrNewerFormat = errors.New("data was written by a newer release")

func newerFormat(what string, version, known int) error {
	return fmt.Errorf("%w: %s has format version %d, but this release supports version %d; start the newer release again",
		ErrNewerFormat, what, version, known)
}

// hardState is the content of the raft-state file.
type hardState struct {
	// RaftID and DirectoryID identify the voter.
	RaftID      uint64
	DirectoryID wire.UUID
	Term, Vote  uint64
	// Commit is only a hint: a change to it alone does not cause a write.
	Commit uint64
	// SyncedOffset is an offset up to which the log is known to be on disk. Anything missing below
	// it is lost data, not a torn write.
	SyncedOffset int64
	// RestartOffset is non-zero while the log is being reset to start at the snapshot that ends at this offset.
	RestartOffset int64
	// Lost is set if the disk may be missing entries or votes that the controller had previously persisted. The
	// controller does not vote until the leader has readmitted it; see rejoin.go.
	Lost bool
	// Replicated is an index up to which every member is known to have stored the log.
	Replicated uint64
	// Bindings maps the raft ID of each other member to the directory ID in its first message.
	Bindings map[uint64]wire.UUID
}

// encode returns the file content: magic, version, length, body, and a CRC-32C of the preceding bytes.
func (h *hardState) encode() []byte {
	body := binary.BigEndian.AppendUint64(nil, h.RaftID)
	body = append(body, h.DirectoryID[:]...)
	for _, v := range []uint64{h.Term, h.Vote, h.Commit, uint64(h.SyncedOffset), uint64(h.RestartOffset)} {
		body = binary.BigEndian.AppendUint64(body, v)
	}
	body = wire.AppendBool(body, h.Lost)

	pairs := map[uint64]wire.UUID{}
	maps.Copy(pairs, h.Bindings)
	if h.Replicated > 0 {
		var value wire.UUID
		binary.BigEndian.PutUint64(value[:], h.Replicated)
		pairs[replicatedKey] = value
	}

	body = binary.BigEndian.AppendUint32(body, uint32(len(pairs)))
	for _, id := range slices.Sorted(maps.Keys(pairs)) {
		dir := pairs[id]
		body = append(binary.BigEndian.AppendUint64(body, id), dir[:]...)
	}

	b := append(make([]byte, 0, hardStateOverhead+len(body)), hardStateMagic...)
	b = binary.BigEndian.AppendUint16(b, hardStateVersion)
	b = binary.BigEndian.AppendUint32(b, uint32(len(body)))
	b = append(b, body...)
	return binary.BigEndian.AppendUint32(b, crc32.Checksum(b, castagnoli()))
}

func castagnoli() *crc32.Table { return crc32.MakeTable(crc32.Castagnoli) }

// decodeHardState checks and decodes the file's content.
func decodeHardState(b []byte) (hardState, error) {
	var h hardState
	head := len(hardStateMagic) + 2 + 4
	if len(b) < hardStateOverhead || string(b[:len(hardStateMagic)]) != hardStateMagic {
		return h, fmt.Errorf("%w: unrecognized format", ErrDamagedState)
	}
	if crc32.Checksum(b[:len(b)-4], castagnoli()) != binary.BigEndian.Uint32(b[len(b)-4:]) {
		return h, fmt.Errorf("%w: checksum mismatch", ErrDamagedState)
	}

	// The checksum is verified first, so that a damaged version field is not mistaken for a newer format.
	if v := binary.BigEndian.Uint16(b[len(hardStateMagic):]); v != hardStateVersion {
		return h, newerFormat("raft-state", int(v), hardStateVersion)
	}
	if n := binary.BigEndian.Uint32(b[head-4:]); int64(n) != int64(len(b)-hardStateOverhead) {
		return h, fmt.Errorf("%w: invalid length", ErrDamagedState)
	}
	return decodeHardStateBody(b[head : len(b)-4])
}

func decodeHardStateBody(body []byte) (hardState, error) {
	reader := wire.NewReader(body)
	state := hardState{RaftID: uint64(reader.Int64()), DirectoryID: reader.UUID()}
	state.Term, state.Vote, state.Commit = uint64(reader.Int64()), uint64(reader.Int64()), uint64(reader.Int64())
	state.SyncedOffset, state.RestartOffset, state.Lost = reader.Int64(), reader.Int64(), reader.Bool()

	// Each binding is a raft ID and a directory ID, 24 bytes in all. There may be one more than maxBindings, for replicatedKey.
	count := reader.Uint32()
	if reader.Err() != nil || count > maxBindings+1 || int(count)*24 != reader.Remaining() {
		return hardState{}, fmt.Errorf("%w: invalid body", ErrDamagedState)
	}
	if state.Term > maxTerm || state.SyncedOffset < 0 || state.RestartOffset < 0 {
		return hardState{}, fmt.Errorf("%w: invalid term %d or offsets %d, %d",
			ErrDamagedState, state.Term, state.SyncedOffset, state.RestartOffset)
	}

	state.Bindings = make(map[uint64]wire.UUID, count)
	for range count {
		state.Bindings[uint64(reader.Int64())] = reader.UUID()
	}

	value := state.Bindings[replicatedKey]
	state.Replicated = binary.BigEndian.Uint64(value[:])
	delete(state.Bindings, replicatedKey)
	return state, nil
}

// loadHardState reads the raft-state file; found is false if it does not exist. A corrupt file is an error, because a
// voter must not lose its vote.
func loadHardState(fsys vfs.FS, dir string) (state hardState, found bool, err error) {
	path := filepath.Join(dir, hardStateName)
	b, err := vfs.ReadFile(fsys, path, maxHardStateBytes)
	if errors.Is(err, fs.ErrNotExist) {
		return hardState{Bindings: map[uint64]wire.UUID{}}, false, nil
	}
	if err != nil {
		return state, false, err
	}

	state, err = decodeHardState(b)
	if err != nil {
		return state, false, fmt.Errorf("%s: %w", path, err)
	}
	return state, true, nil
}

// save atomically and durably replaces the raft-state file.
func (h *hardState) save(fsys vfs.FS, dir string) error {
	return vfs.WriteFileAtomic(fsys, filepath.Join(dir, hardStateName), h.encode())
}
