package metadata

import (
	"bytes"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/brolga-io/brolga/internal/model/wire"
)

// checkpoint is a published image together with the content that it must still have at the end of the test.
type checkpoint struct {
	image *Image
	bytes []byte
}

// TestImageAgainstModel applies random logs. Regardless of how the records are batched, the images must match the
// model, published images must never change, and an image loaded from a snapshot must behave like the original.
func TestImageAgainstModel(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		m := newModel()
		image, applied := Empty(), Empty()
		editor := NewEditor(image)
		var history []checkpoint
		var batch []wire.Record
		var offset int64
		for range rapid.IntRange(0, 80).Draw(t, "records") {
			r := m.randomRecord(t)
			m.apply(r)
			batch = append(batch, r)
			offset++
			if err := editor.Apply(r); err != nil {
				t.Fatalf("%T: %v", r, err)
			}
			if rapid.IntRange(0, 3).Draw(t, "publish") > 0 {
				continue
			}
			var delta *Delta
			was := image
			image, delta = editor.Publish(offset, 3)
			checkDelta(t, delta, was, image)
			sameState(t, image, m)
			history = append(history, checkpoint{image, imageBytes(image)})
			var err error
			if applied, _, err = applied.Apply(batch, offset, 3); err != nil {
				t.Fatal(err)
			}
			batch = nil
			if !bytes.Equal(imageBytes(applied), imageBytes(image)) {
				t.Fatal("Image.Apply and the Editor do not agree")
			}
			if rapid.IntRange(0, 5).Draw(t, "snapshot") == 0 {
				editor, image = fromSnapshot(t, image)
			}
		}
		for _, h := range history {
			if !bytes.Equal(imageBytes(h.image), h.bytes) {
				t.Fatal("an image that was handed out changed")
			}
		}
		checkDiffs(t, history)
	})
}

// fromSnapshot encodes the image and decodes it again.
func fromSnapshot(t *rapid.T, image *Image) (*Editor, *Image) {
	editor := NewEditor(Empty())
	for r := range image.Records() {
		stored := wire.AppendMetadataRecord(nil, r, RecordVersion(r, LastMetadataVersion))
		decoded, _, err := wire.DecodeMetadataRecord(stored)
		if err != nil {
			t.Fatal(err)
		}
		if err := editor.Apply(decoded); err != nil {
			t.Fatal(err)
		}
	}
	loaded, _ := editor.Publish(image.EndOffset(), image.Epoch())
	if !bytes.Equal(imageBytes(loaded), imageBytes(image)) {
		t.Fatal("the snapshot is another image")
	}
	if d := Diff(image, loaded); !d.Empty() {
		t.Fatalf("the snapshot differs: %+v", d)
	}
	return editor, loaded
}

// checkDelta checks that a delta covers every difference between the images. It may also list unchanged keys.
func checkDelta(t *rapid.T, delta *Delta, from, to *Image) {
	if delta.From != from || delta.To != to {
		t.Fatal("the delta is between other images")
	}
	diff := Diff(from, to)
	if !slices.Equal(topicIDs(delta.CreatedTopics), topicIDs(diff.CreatedTopics)) ||
		!slices.Equal(topicIDs(delta.DeletedTopics), topicIDs(diff.DeletedTopics)) {
		t.Fatalf("created %v deleted %v, want %v and %v", topicIDs(delta.CreatedTopics),
			topicIDs(delta.DeletedTopics), topicIDs(diff.CreatedTopics), topicIDs(diff.DeletedTopics))
	}
	for _, want := range diff.ChangedTopics {
		i := slices.IndexFunc(delta.ChangedTopics, func(c TopicChange) bool { return c.New.ID == want.New.ID })
		if i < 0 || !includes(delta.ChangedTopics[i].Partitions, want.Partitions) {
			t.Fatalf("topic %s: partitions %v are not all in the delta", want.New.Name, want.Partitions)
		}
		c := delta.ChangedTopics[i]
		if c.Old != want.Old {
			t.Fatalf("topic %s: the old topic is %+v, want the instance %+v", want.New.Name, c.Old, want.Old)
		}
		if c.New != want.New {
			t.Fatalf("topic %s: the new topic is %+v, want the instance %+v", want.New.Name, c.New, want.New)
		}
		if !slices.IsSorted(c.Partitions) {
			t.Fatalf("topic %s: partitions %v are not sorted", want.New.Name, c.Partitions)
		}
	}
	mustInclude(t, "configs", delta.Configs, diff.Configs)
	mustInclude(t, "brokers", delta.Brokers, diff.Brokers)
	mustInclude(t, "controllers", delta.Controllers, diff.Controllers)
	mustInclude(t, "features", delta.Features, diff.Features)
	mustInclude(t, "ACLs", delta.ACLs, diff.ACLs)
	mustInclude(t, "SCRAM credentials", delta.ScramCredentials, diff.ScramCredentials)
	if diff.ClientQuotas && !delta.ClientQuotas {
		t.Fatal("the delta lacks the change of client quotas")
	}
	if diff.DelegationTokens && !delta.DelegationTokens {
		t.Fatal("the delta lacks the change of delegation tokens")
	}
	if diff.ProducerIDs && !delta.ProducerIDs {
		t.Fatal("the delta lacks the change of producer IDs")
	}
}

func mustInclude[E comparable](t *rapid.T, what string, got, want []E) {
	t.Helper()
	if !includes(got, want) {
		t.Fatalf("the delta has the %s %v, want at least %v", what, got, want)
	}
}

// checkDiffs verifies that the diff of any two images is empty if and only if they are equal.
func checkDiffs(t *rapid.T, history []checkpoint) {
	for _, from := range history {
		for _, to := range history {
			// Deltas include neither features nor the records of an open transaction.
			if from.image.transaction != nil || to.image.transaction != nil {
				continue
			}
			if equal := bytes.Equal(from.bytes, to.bytes); Diff(from.image, to.image).Empty() != equal {
				t.Fatalf("equal is %v, the difference %+v", equal, Diff(from.image, to.image))
			}
		}
	}
}

func topicIDs(topics []*Topic) []wire.UUID {
	ids := make([]wire.UUID, 0, len(topics))
	for _, t := range topics {
		ids = append(ids, t.ID)
	}
	slices.SortFunc(ids, compareUUIDs)
	return ids
}

func includes[E comparable](list, wanted []E) bool {
	return !slices.ContainsFunc(wanted, func(e E) bool { return !slices.Contains(list, e) })
}
