package catalog_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/klauspost/compress/snappy"

	"github.com/brolga-io/brolga/internal/model/metadata"
	"github.com/brolga-io/brolga/internal/model/wire"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog"
	"github.com/brolga-io/brolga/internal/storage/remote/catalog/catalogtest"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore"
	"github.com/brolga-io/brolga/internal/storage/remote/objstore/objstoretest"
)

var storageID = wire.UUID{1}

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func newCluster(t testing.TB) (*catalogtest.Cluster, *objstoretest.Client) {
	store := objstoretest.New()
	return catalogtest.New(t, store, storageID), store
}

func list(t testing.TB, store objstore.Store) []catalog.Entry {
	t.Helper()
	entries, err := catalog.List(t.Context(), store)
	must(t, err)
	return entries
}

func withCRC(b []byte) []byte {
	return binary.BigEndian.AppendUint32(slices.Clip(b), crc32.Checksum(b, crc32.MakeTable(crc32.Castagnoli)))
}

// split returns the header and the uncompressed body of a descriptor, without their CRCs. join is its inverse.
func split(t testing.TB, b []byte) (header, body []byte) {
	n := 8 + int(binary.BigEndian.Uint16(b[6:]))
	body, err := snappy.Decode(nil, b[n+4:len(b)-4])
	must(t, err)
	return slices.Clone(b[:n]), body
}

func join(header, body []byte) []byte {
	return withCRC(append(withCRC(header), snappy.Encode(nil, body)...))
}

func TestDescriptorKeepsEverythingButPasswords(t *testing.T) {
	c, store := newCluster(t)
	c.Upload(0, 2)
	c.Partitions[0].Incomplete, c.Partitions[0].RewrittenMs, c.Partitions[1].Excluded = true, 7, true
	for name, value := range map[string]string{"ssl.key.password": "hunter2", "plugin.token": "hunter2", "log.retention.ms": "1000"} {
		c.Apply(&wire.ConfigRecord{ResourceType: metadata.BrokerResource, ResourceName: "1", Name: name, Value: &value})
	}
	c.Defaults = map[string]string{"retention.ms": "-1", "cleanup.policy": "compact"}
	want := c.Backup("nightly", false)
	got, err := catalog.Read(t.Context(), store, list(t, store)[0])
	must(t, err)
	if configs := got.Image.Config(metadata.BrokerResource, "1"); len(configs) != 1 || got.Image.EndOffset() != want.Image.EndOffset() {
		t.Errorf("configs %v, end offset %d", configs, got.Image.EndOffset())
	}
	if !bytes.Equal(catalog.Encode(got), catalog.Encode(want)) {
		t.Error("the decoded descriptor has another encoding")
	}
	loaded, err := catalog.Load(t.Context(), store, storageID, want.Backup)
	must(t, err)
	if got.Image, loaded.Image = want.Image, want.Image; !reflect.DeepEqual(got, want) || !reflect.DeepEqual(loaded, want) {
		t.Errorf("read %+v\nloaded %+v\nwant %+v", got, loaded, want)
	}
}

func TestEveryCorruptionOfADescriptorIsDamage(t *testing.T) {
	c, store := newCluster(t)
	c.Upload(0, 1)
	c.Backup("", true)
	must(t, catalog.Export(t.Context(), store, c.Image, wire.UUID{3}, 1))
	for _, name := range store.Names(catalog.BackupsPrefix(storageID)) {
		b := store.Object(name)
		for i := range b {
			flipped := slices.Clone(b)
			flipped[i] ^= 1 << (i % 8)
			for _, input := range [][]byte{flipped, b[:i]} {
				if _, err := catalog.Decode(input); !errors.Is(err, catalog.ErrDamaged) {
					t.Fatalf("%s, byte %d: got %v", name, i, err)
				}
			}
		}
	}
}

func TestNewerFormatsAreNotDamage(t *testing.T) {
	c, _ := newCluster(t)
	header, body := split(t, catalog.Encode(c.Backup("", true)))
	version := slices.Clone(header)
	version[5] = 3
	c.Apply(&wire.FeatureLevelRecord{Name: metadata.BrolgaVersion, FeatureLevel: metadata.LatestBrolgaLevel + 1})
	for name, b := range map[string][]byte{
		"version":       join(version, body),
		"record type":   join(header, append(body, 0, 0, 0, 4, 1, 0xff, 0x7f, 0)),
		"feature level": catalog.Encode(c.Backup("", true)),
	} {
		if _, err := catalog.Decode(b); !errors.Is(err, catalog.ErrNewerFormat) || errors.Is(err, catalog.ErrDamaged) {
			t.Errorf("%s: got %v", name, err)
		}
	}
}

func TestInconsistentDescriptorIsNeitherWrittenNorRead(t *testing.T) {
	for name, harm := range map[string]func(*catalog.Descriptor){
		"missing partition":    func(d *catalog.Descriptor) { d.Partitions = d.Partitions[:1] },
		"repeated partition":   func(d *catalog.Descriptor) { d.Partitions[1] = d.Partitions[0] },
		"unknown partition":    func(d *catalog.Descriptor) { d.Partitions[1].Key.Partition = 2 },
		"records without data": func(d *catalog.Descriptor) { d.Partitions[1].Log.EndOffset = 1 },
		"falsely complete":     func(d *catalog.Descriptor) { d.Partitions[1].Incomplete = true },
	} {
		c, store := newCluster(t)
		d := c.Backup("", true)
		harm(d)
		if _, err := catalog.Decode(catalog.Encode(d)); !errors.Is(err, catalog.ErrDamaged) || catalog.Upload(t.Context(), store, d) == nil {
			t.Errorf("%s was accepted: %v", name, err)
		}
	}
}

func FuzzDescriptor(f *testing.F) {
	c, _ := newCluster(f)
	header, body := split(f, catalog.Encode(c.Backup("a", true)))
	f.Add(header, body)
	c.Defaults = map[string]string{"retention.ms": "-1"}
	header, body = split(f, catalog.Encode(c.Backup("b", true)))
	f.Add(header, body)
	f.Fuzz(func(t *testing.T, header, body []byte) {
		catalog.Decode(withCRC(append(withCRC(header), body...)))
		if d, err := catalog.Decode(join(header, body)); err == nil && d.Validate() != nil {
			t.Error("an invalid descriptor was accepted")
		}
	})
}

func FuzzExport(f *testing.F) {
	c, store := newCluster(f)
	must(f, catalog.Export(f.Context(), store, c.Image, wire.UUID{3}, 1))
	b := store.Object(store.Names("")[0])
	f.Add(b[:len(b)-4])
	f.Fuzz(func(_ *testing.T, b []byte) { catalog.Decode(withCRC(b)) })
}

func TestExportIsAnIncompleteBackupOfTheTieredRecords(t *testing.T) {
	c, store := newCluster(t)
	c.Upload(1, 2)
	c.Apply(new(c.Partitions[1].Log.Record(c.Partitions[1].Key)))
	must(t, catalog.Export(t.Context(), store, c.Image, wire.UUID{0xab, 0xcd, 0xef}, c.Now.UnixMilli()))
	const name = "20260131T100000Z-abcdef"
	if _, err := catalog.Select(list(t, store), ""); !errors.Is(err, catalog.ErrNotFound) || !strings.Contains(err.Error(), name) {
		t.Errorf("without a name: got %v", err)
	}
	e, err := catalog.Select(list(t, store), name)
	must(t, err)
	d, err := catalog.Read(t.Context(), store, e)
	must(t, err)
	if d.Complete {
		t.Error("the export counts as a complete backup")
	}
	if !d.Export {
		t.Error("the export is not marked as one")
	}
	if got := catalog.ListedName(d.Backup); got != name {
		t.Errorf("the export is listed as %q, want %q", got, name)
	}
	if got := d.Partitions[0].Log; !got.Empty() {
		t.Errorf("partition 0 has the log %+v, want an empty one", got)
	}
	if got, want := d.Partitions[1].Log, c.Partitions[1].Log; got != want {
		t.Errorf("partition 1 has the log %+v, want %+v", got, want)
	}
	other := objstoretest.New()
	_, err = catalog.NewCopier(store, other, catalog.Options{}).Copy(t.Context(), e)
	must(t, err)
	_, err = catalog.NewVerifier(other, catalog.Options{}).Verify(t.Context(), list(t, other)[0])
	must(t, err)
}

func TestListReadsOnlyHeaders(t *testing.T) {
	c, store := newCluster(t)
	for i := range uint32(2000) {
		value := fmt.Sprint(crc32.ChecksumIEEE(fmt.Append(nil, i)))
		c.Apply(&wire.ConfigRecord{ResourceType: metadata.TopicResource, ResourceName: "orders", Name: value, Value: &value})
	}
	c.Upload(0, 1)
	d := c.Backup("nightly", true)
	e := list(t, store)[0]
	if got := store.Stats(objstoretest.Get).Bytes; got > 4096 || d.Length < 10_000 {
		t.Errorf("read %d bytes of %d", got, d.Length)
	}
	if e.Name != "nightly" {
		t.Errorf("the name is %q, want nightly", e.Name)
	}
	if e.ClusterID != "cluster" {
		t.Errorf("the cluster ID is %q, want cluster", e.ClusterID)
	}
	if e.Topics != 1 || e.Partitions != 2 {
		t.Errorf("got %d topics with %d partitions, want 1 with 2", e.Topics, e.Partitions)
	}
	if e.Bytes != d.Bytes() || e.Bytes == 0 {
		t.Errorf("got %d bytes, want the descriptor's %d, and more than 0", e.Bytes, d.Bytes())
	}
}

func TestSelect(t *testing.T) {
	c, store := newCluster(t)
	var names []string
	for _, name := range []string{"", "named", "partial", "", "unfinished"} { // from 10:00 to 14:00
		names = append(names, catalog.ListedName(c.Backup(name, name == "" || name == "named").Backup))
	}
	for at, want := range map[string]int{
		"": 3, "named": 1, "partial": 2, names[0]: 0, "2026-01-31": 3, "2026-01-31T12:30Z": 1, "2026-01-31 11:00": 1,
		"2026-01-31T11:00:00Z": 1, "2026-01-31T11:00:00.499Z": 0, "2026-01-31T10:59:59": 0, "2026-01-31T12:59+02:00": 0,
		"2026-01-31 13:00:00 UTC": 3, "20260131T110000Z": 1, "2026-01-31 12:00 +0100": 1,
		"2026-01-30": -1, "yesterday": -1, "2026-01-31T25:00": -1,
	} {
		e, err := catalog.Select(list(t, store), at)
		if want < 0 && !errors.Is(err, catalog.ErrNotFound) {
			t.Errorf("%q: got %s, %v; want %v", at, e.ListedName(), err, catalog.ErrNotFound)
		}
		if want >= 0 && (err != nil || e.ListedName() != names[want]) {
			t.Errorf("%q: got %s, %v; want %s", at, e.ListedName(), err, names[want])
		}
	}
}

func TestSelectNeverFallsBackToAnOlderBackup(t *testing.T) {
	for name, test := range map[string]struct {
		harm func(store *objstoretest.Client, older, newest string)
		want error
	}{
		"corrupt header": {func(s *objstoretest.Client, _, newest string) { s.Object(newest)[20] ^= 1 }, catalog.ErrDamaged},
		"corrupt body":   {func(s *objstoretest.Client, _, newest string) { s.Object(newest)[150] ^= 1 }, catalog.ErrDamaged},
		"empty":          {func(s *objstoretest.Client, _, newest string) { s.Put(t.Context(), newest, nil) }, catalog.ErrDamaged},
		"misplaced": {func(s *objstoretest.Client, older, newest string) { s.Put(t.Context(), newest, s.Object(older)) },
			catalog.ErrDamaged},
		"unknown name": {func(s *objstoretest.Client, _, _ string) {
			s.Put(t.Context(), catalog.BackupsPrefix(storageID)+"-", nil)
		},
			catalog.ErrNewerFormat},
	} {
		c, store := newCluster(t)
		older, newest := c.Backup("older", true), c.Backup("newest", true)
		test.harm(store, catalog.PublishedName(storageID, older.Backup), catalog.PublishedName(storageID, newest.Backup))
		for _, at := range []string{"", "2026-02-01"} {
			e, err := catalog.Select(list(t, store), at)
			if err == nil {
				_, err = catalog.Read(t.Context(), store, e)
			}
			if !errors.Is(err, test.want) {
				t.Errorf("%s, at %q: got %s, %v", name, at, e.ListedName(), err)
			}
		}
		if _, err := catalog.Select(list(t, store), "older"); err != nil {
			t.Errorf("%s, by name: %v", name, err)
		}
	}
}

func TestSelectNeverChoosesBetweenClusters(t *testing.T) {
	c, store := newCluster(t)
	other := catalogtest.New(t, store, wire.UUID{9})
	c.Backup("nightly", true)
	second := other.Backup("nightly", true)
	other.Backup("unique", true)
	for _, at := range []string{"", "2026-02-01", "nightly"} {
		if _, err := catalog.Select(list(t, store), at); !errors.Is(err, catalog.ErrAmbiguous) ||
			!strings.Contains(err.Error(), other.StorageID.String()) {
			t.Errorf("%q: got %v", at, err)
		}
	}
	second.Name = ""
	for _, at := range []string{"unique", catalog.ListedName(second.Backup)} {
		if e, err := catalog.Select(list(t, store), at); err != nil || e.StorageID != other.StorageID {
			t.Errorf("%q: got %+v, %v", at, e, err)
		}
	}
}

func TestHoldFailsIfTheBackupHasExpired(t *testing.T) {
	c, store := newCluster(t)
	d := c.Backup("", true)
	e := list(t, store)[0]
	store.Inject = func(op objstoretest.Op, _ string) objstoretest.Fault {
		if op == objstoretest.Put {
			must(t, catalog.Unpublish(t.Context(), store, storageID, d.Backup))
		}
		return objstoretest.Fault{}
	}
	err := catalog.Hold(t.Context(), store, e, d, wire.UUID{7})
	if holds := store.Names(catalog.HoldsPrefix(storageID)); !errors.Is(err, catalog.ErrNotFound) || len(holds) > 0 {
		t.Errorf("got %v with holds %v", err, holds)
	}
}

func TestVerifyFindsEveryCorruptByte(t *testing.T) {
	c, store := newCluster(t)
	names := c.Upload(1, 2)
	d := c.Backup("", true)
	must(t, catalog.Verify(t.Context(), store, d, catalog.Options{}))
	for _, name := range names {
		b := store.Object(name)
		for i := range b {
			b[i] ^= 1
			err := catalog.Verify(t.Context(), store, d, catalog.Options{Workers: 1})
			b[i] ^= 1
			if !errors.Is(err, catalog.ErrDamaged) {
				t.Fatalf("byte %d of %s: got %v, want %v", i, name, err, catalog.ErrDamaged)
			}
			for _, want := range []string{"orders-1", name} {
				if !strings.Contains(err.Error(), want) {
					t.Fatalf("byte %d of %s: the error does not name %s: %v", i, name, want, err)
				}
			}
		}
	}
}

func TestVerifyReportsAllProblems(t *testing.T) {
	c, store := newCluster(t)
	paged, short := c.Upload(0, 260), c.Upload(1, 3)
	d := c.Backup("", true)
	for _, name := range []string{paged[255], paged[257], short[0]} {
		must(t, store.Delete(t.Context(), name))
	}
	must(t, store.Put(t.Context(), short[1], store.Object(short[1])[:100]))
	for _, quick := range []bool{false, true} {
		damage, _ := errors.AsType[*catalog.DamageError](catalog.Verify(t.Context(), store, d, catalog.Options{Quick: quick}))
		if damage == nil {
			t.Fatalf("quick=%v: no damage", quick)
		}
		var got []string
		for _, p := range damage.Problems {
			got = append(got, fmt.Sprintf("%s-%d %d-%d", p.Topic, p.Partition, p.Err.From, p.Err.To))
		}
		if want := []string{"orders-0 0-256", "orders-0 257-258", "orders-1 0-1", "orders-1 1-2"}; !slices.Equal(got, want) {
			t.Errorf("quick=%v: got %v, want %v", quick, got, want)
		}
	}
}

func TestVerifyDistinguishesDamageFromOtherFailures(t *testing.T) {
	c, store := newCluster(t)
	names := c.Upload(0, 2)
	d := c.Backup("", true)
	e := list(t, store)[0]
	d.Partitions[0].Log.EndOffset++
	if err := catalog.Verify(t.Context(), store, d, catalog.Options{Quick: true}); !errors.Is(err, catalog.ErrDamaged) {
		t.Errorf("the manifest ends early: got %v", err)
	}
	for want, fault := range map[error]func() objstoretest.Fault{
		objstore.ErrTimeout: func() objstoretest.Fault { return objstoretest.Fault{Err: objstore.ErrTimeout} },
		catalog.ErrNotFound: func() objstoretest.Fault {
			must(t, catalog.Unpublish(t.Context(), store, storageID, d.Backup))
			return objstoretest.Fault{Err: objstore.ErrNotFound}
		},
	} {
		d.Partitions[0] = c.Partitions[0]
		must(t, catalog.Publish(t.Context(), store, d))
		store.Inject = func(_ objstoretest.Op, name string) objstoretest.Fault {
			if name == names[0] {
				return fault()
			}
			return objstoretest.Fault{}
		}
		_, err := catalog.NewVerifier(store, catalog.Options{Workers: 1}).Verify(t.Context(), e)
		if !errors.Is(err, want) || errors.Is(err, catalog.ErrDamaged) {
			t.Errorf("got %v, want %v", err, want)
		}
	}
}

func TestSharedObjectsAreDownloadedOnce(t *testing.T) {
	c, store := newCluster(t)
	c.Upload(0, 3)
	c.Backup("", true)
	c.Upload(0, 2)
	c.Backup("", true)
	other := objstoretest.New()
	v, copier := catalog.NewVerifier(store, catalog.Options{}), catalog.NewCopier(store, other, catalog.Options{})
	for i, e := range list(t, store) {
		verified, err := v.Verify(t.Context(), e)
		must(t, err)
		copied, err := copier.Copy(t.Context(), e)
		must(t, err)
		if verified != copied {
			t.Errorf("backup %d: verified %+v but copied %+v", i, verified, copied)
		}
		if copied.DownloadedObjects != 3-i {
			t.Errorf("backup %d: downloaded %d objects, want %d", i, copied.DownloadedObjects, 3-i)
		}
		if copied.Bytes != copied.TotalBytes {
			t.Errorf("backup %d: copied %d bytes, want all %d", i, copied.Bytes, copied.TotalBytes)
		}
	}
	if !slices.Equal(other.Names(""), store.Names("")) {
		t.Errorf("the copy has %v, want %v", other.Names(""), store.Names(""))
	}
}

func TestInterruptedCopyIsNotListedAndContinues(t *testing.T) {
	c, store := newCluster(t)
	c.Upload(0, 3)
	c.Upload(1, 2)
	c.Backup("", true)
	e := list(t, store)[0]
	for failAt := range len(store.Names("")) {
		other, puts := objstoretest.New(), 0
		other.Inject = func(op objstoretest.Op, name string) (f objstoretest.Fault) {
			if op == objstoretest.Put {
				if other.Object(name) != nil {
					t.Errorf("%s is overwritten", name)
				}
				if puts++; puts == failAt+1 {
					f.Err = objstore.ErrTimeout
				}
			}
			return f
		}
		if _, err := catalog.NewCopier(store, other, catalog.Options{Workers: 1}).Copy(t.Context(), e); err == nil || len(list(t, other)) > 0 {
			t.Fatalf("PUT %d failed, but the error is %v and the copy has %d backups", failAt, err, len(list(t, other)))
		}
		for range 2 {
			_, err := catalog.NewCopier(store, other, catalog.Options{Workers: 1}).Copy(t.Context(), e)
			must(t, err)
		}
		_, err := catalog.NewVerifier(other, catalog.Options{}).Verify(t.Context(), list(t, other)[0])
		must(t, err)
	}
}

func TestCopyRefusesToSpreadDamage(t *testing.T) {
	for want, harm := range map[string]func(from, to *objstoretest.Client, object string){
		"CRC mismatch":   func(from, _ *objstoretest.Client, object string) { from.Object(object)[70] ^= 1 },
		"does not exist": func(from, _ *objstoretest.Client, object string) { from.Delete(t.Context(), object) },
		"differs":        func(_, to *objstoretest.Client, object string) { to.Put(t.Context(), object, []byte("x")) },
		"the store of the cluster": func(_, to *objstoretest.Client, _ string) {
			to.Put(t.Context(), catalog.OwnerPrefix(storageID)+"token", nil)
		},
	} {
		c, store := newCluster(t)
		object, other := c.Upload(0, 2)[0], objstoretest.New()
		c.Backup("", true)
		harm(store, other, object)
		before := other.Object(object)
		_, err := catalog.NewCopier(store, other, catalog.Options{}).Copy(t.Context(), list(t, store)[0])
		if !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got the error %v, want %q", err, want)
		}
		if got := list(t, other); len(got) > 0 {
			t.Errorf("%s: the copy lists %d backups, want none", want, len(got))
		}
		if !bytes.Equal(other.Object(object), before) {
			t.Errorf("%s: the object %s has changed in the copy", want, object)
		}
	}
}

func TestCopyRepairsTheOriginal(t *testing.T) {
	c, store := newCluster(t)
	object, other := c.Upload(0, 2)[0], objstoretest.New()
	d := c.Backup("", true)
	must(t, store.Put(t.Context(), catalog.OwnerPrefix(storageID)+"token", nil))
	_, err := catalog.NewCopier(store, other, catalog.Options{}).Copy(t.Context(), list(t, store)[0])
	must(t, err)
	must(t, store.Delete(t.Context(), object))
	_, err = catalog.NewCopier(other, store, catalog.Options{}).Copy(t.Context(), list(t, other)[0])
	must(t, err)
	must(t, catalog.Verify(t.Context(), store, d, catalog.Options{}))
}
