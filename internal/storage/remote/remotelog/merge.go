package remotelog

import (
	"context"
	"slices"

	"github.com/brolga-io/brolga/internal/model/metadata"
)

const (
	// mergeRun is the number of small segments that are merged into one.
	mergeRun = 32
	// mergedMagic precedes the batches of a merged segment, whose entry therefore has a position other than 0.
	mergedMagic = "BRMG"
	// maxSmallFooter keeps the footer of a merged segment within the size that maxSegmentAborts allows.
	maxSmallFooter = maxSegmentAborts * abortedSize / mergeRun
)

// UploadMerging is like Upload, for callers that upload little at a time. If the new segment would be the 32nd small one in a
// row, it also takes the batches of the other 31 and replaces them, still with one PUT. A segment is small if it has at most
// 1/32 of Options.SegmentBytes. A merged segment is never merged again, so no record is uploaded more than twice.
//
// The earlier batches come from the store, because src may no longer have them. If one of them is missing or corrupt,
// UploadMerging returns a *DamageError, whereas Upload would succeed.
func (l Log) UploadMerging(ctx context.Context, src Source, to int64, generation int32) (metadata.RemoteLog, error) {
	return l.upload(ctx, src, to, generation, true)
}

// merge moves the last segments of next into upload if they complete a run of small segments with it.
func (a access) merge(next *manifest, upload *builder) error {
	limit := a.storage.opts.SegmentBytes / mergeRun
	keep := len(next.entries) - (mergeRun - 1)
	if keep < 0 || len(upload.data) > limit || len(upload.footer.aborted)*abortedSize > maxSmallFooter {
		return nil
	}

	run := next.entries[keep:]
	unmergeable := func(e entry) bool {
		alreadyMerged := e.position != 0
		return alreadyMerged || e.bytes > int64(limit) || e.footerLength > maxSmallFooter
	}
	if slices.ContainsFunc(run, unmergeable) {
		return nil
	}

	data := []byte(mergedMagic)
	merged := footer{base: run[0].base, end: upload.footer.end}
	// add appends the batches of one segment, and joins adjacent blocks while they fit into one.
	add := func(batches []byte, f *footer) {
		for _, block := range f.blocks {
			if n := len(merged.blocks); n > 0 && merged.blocks[n-1].length+block.length <= maxBlockBytes {
				last := &merged.blocks[n-1]
				last.crc = extendChecksum(last.crc, batches[block.position:][:block.length])
				last.length += block.length
				last.end = block.end
				last.maxTimestamp = max(last.maxTimestamp, block.maxTimestamp)
			} else {
				block.position += int32(len(data))
				merged.blocks = append(merged.blocks, block)
			}
		}
		data = append(data, batches...)
		merged.aborted = append(merged.aborted, f.aborted...)
	}

	for _, e := range run {
		object, f, err := StoredSegment{a.Log, e}.download(a.ctx)
		if err != nil {
			return err
		}
		add(object[:e.bytes], f)
	}
	add(upload.data, &upload.footer)

	upload.data = data
	upload.position = int32(len(mergedMagic))
	upload.merged = upload.footer.base - merged.base
	upload.footer = merged
	next.entries = next.entries[:keep]
	return nil
}
