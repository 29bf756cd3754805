package dumplog

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/brolga-io/brolga/internal/base/vfs"
	"github.com/brolga-io/brolga/internal/cli/clitest"
	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/storage/commitlog"
)

// runDump runs kafka-dump-log in this process.
func runDump(args ...string) (stdout, stderr string, code int) {
	env, out, errs := clitest.Env("")
	code = Run(env, args)
	return out.String(), errs.String(), code
}

// TestDumpOwnLog verifies that kafka-dump-log reports no problems with the segments, indexes and producer snapshots
// that brolga writes.
func TestDumpOwnLog(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "own-0")
	conf := commitlog.DefaultConfig()
	conf.IndexIntervalBytes = 100
	if err := os.Mkdir(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	env := &commitlog.Env{FS: vfs.OS, Now: func() int64 { return 1_700_000_000_000 }, FDs: commitlog.NewFDCache(10)}
	log, err := commitlog.Open(dir, commitlog.Options{
		Env: env, Config: &conf, RecoveryPoint: commitlog.Unknown, LogStartOffset: commitlog.Unknown,
	})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 20 {
		builder := batch.NewBuilder(batch.BuilderOptions{Codec: batch.Codec(i % 5), ProducerID: 7, ProducerEpoch: 1, BaseSequence: int32(2 * i)})
		builder.Append(1_700_000_000_000+int64(i), []byte("key"), []byte("value"), batch.RecordHeader{Key: "kind", Value: []byte("v")})
		builder.Append(1_700_000_000_000+int64(i), nil, []byte("value without a key"))
		if _, err := log.Append(3, builder.Build(nil), commitlog.AppendCheck{}); err != nil {
			t.Fatal(err)
		}
	}
	if err := log.Close(true); err != nil {
		t.Fatal(err)
	}
	files, err := filepath.Glob(filepath.Join(dir, "0*"))
	if err != nil || len(files) < 4 {
		t.Fatalf("%v %v", files, err)
	}
	out, errs, code := runDump("--print-data-log", "--files", strings.Join(files, ","))
	if code != 0 || errs != "" {
		t.Fatalf("exit %d: %s", code, errs)
	}
	for _, want := range []string{
		"Log starting offset: 0\n",
		"baseOffset: 38 lastOffset: 39 count: 2 baseSequence: 38 lastSequence: 39 producerId: 7 producerEpoch: 1 partitionLeaderEpoch: 3",
		"compresscodec: zstd", "compresscodec: lz4", "compresscodec: snappy", "compresscodec: gzip", "compresscodec: none",
		"| offset: 39 CreateTime: 1700000000019 keySize: -1 valueSize: 19 sequence: 39 headerKeys: [] payload: value without a key\n",
		"| offset: 38 CreateTime: 1700000000019 keySize: 3 valueSize: 5 sequence: 38 headerKeys: [kind] key: key payload: value\n",
		"offset: 39 position: ", "timestamp: 1700000000019 offset: 39\n",
		"producerId: 7 producerEpoch: 1 coordinatorEpoch: -1 currentTxnFirstOffset: OptionalLong.empty lastTimestamp: " +
			"1700000000019 firstSequence: 38 lastSequence: 39 lastOffset: 39 offsetDelta: 1",
	} {
		if !strings.Contains(out, want) {
			t.Errorf("missing %q", want)
		}
	}
	if strings.Contains(out, "isvalid: false") || strings.Count(out, "isvalid: true") != 20 {
		t.Errorf("validity: %s", out)
	}
	if t.Failed() {
		t.Log(out)
	}
}

// FuzzDumpLog verifies that the tool exits with a status code for any file contents.
func FuzzDumpLog(f *testing.F) {
	seeds, err := filepath.Glob("../../testdata/segments/*/0*")
	if err != nil || len(seeds) == 0 {
		f.Fatalf("got seed files %v and error %v, want at least one file", seeds, err)
	}
	for _, path := range seeds {
		raw, err := os.ReadFile(path)
		if err != nil {
			f.Fatal(err)
		}
		// Keep the input short, because minimizing a large input takes the fuzzer a long time.
		f.Add(raw[:min(len(raw), 300)], uint8(len(raw)))
	}
	decoders := []string{"--print-data-log", "--offsets-decoder", "--transaction-log-decoder", "--cluster-metadata-decoder",
		"--remote-log-metadata-decoder", "--share-group-state-decoder"}
	f.Fuzz(func(t *testing.T, raw []byte, decoder uint8) {
		dir := t.TempDir()
		var files []string
		for _, suffix := range []string{"log", "index", "timeindex", "snapshot", "txnindex"} {
			path := filepath.Join(dir, "00000000000000000000."+suffix)
			if err := os.WriteFile(path, raw, 0o600); err != nil {
				t.Fatal(err)
			}
			files = append(files, path)
		}
		for _, path := range files {
			if _, _, code := runDump(decoders[int(decoder)%len(decoders)], "--files", path); code != 0 && code != 1 {
				t.Errorf("exit %d", code)
			}
		}
	})
}
