package commitlog

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/brolga-io/brolga/internal/base/vfs"
)

// lossAcceptedName is an empty file that LossPlan.Apply leaves in the directory. See LossAccepted.
const lossAcceptedName = "brolga.loss-accepted"

// LossAccepted reports whether an operator has given up records of this loaded log. Another replica may still have them.
func (l *Log) LossAccepted() bool { return l.damage.lossAccepted.Load() }

// Apply carries out the plan. If it is interrupted, plan and apply again.
func (p *LossPlan) Apply() error {
	l := p.l
	if err := vfs.WriteFileAtomic(l.env.FS, l.join(lossAcceptedName), nil); err != nil {
		return err
	}

	// A snapshot inside a gap may have transactions that nothing would ever end.
	err := l.dropSnapshotsLocked(func(offset int64) bool {
		return offset > p.End || slices.ContainsFunc(p.Lost, func(r OffsetRange) bool { return r.From < offset && offset < r.To })
	})
	if err != nil {
		return err
	}

	// A new active segment lets the manifest list all others, so that the next start need not recover them.
	parts := p.parts
	if n := len(parts); n == 0 || parts[n-1].base != p.End {
		parts = append(parts, &lossPart{base: p.End, changed: true})
	}

	repaired := &manifest{start: p.Start, tail: p.End}
	for i, part := range parts {
		size, err := p.write(part, i+1 < len(parts) && parts[i+1].base <= p.flushed)
		if err != nil {
			return l.storageErr("repair a segment in", err)
		}
		if i+1 < len(parts) {
			repaired.sealed = append(repaired.sealed, sealedSegment{
				base: part.base, end: parts[i+1].base, size: size, firstCRC: Unknown, txnSum: part.txnSum,
			})
		}
	}

	// The manifest is written last, because it may list only synced segments.
	return vfs.WriteFileAtomic(l.env.FS, l.join(manifestName), repaired.encode())
}

// write makes the file of a part durable and returns its size. flushed indicates that the existing file has been synced.
func (p *LossPlan) write(part *lossPart, flushed bool) (size int64, err error) {
	l := p.l
	path := l.path(part.base, logSuffix)
	switch {
	case !part.changed && flushed:
		return part.oldSize, l.syncFile(path) // an operator may have copied it here
	case !part.changed:
		return part.oldSize, l.resyncFile(path)
	}

	old := newSegment(part.base, part.oldSize)
	if part.oldSize > 0 {
		suffix := fmt.Sprintf(".accepted-%d%s", l.env.Now(), lostSuffix)
		err = l.copyTail(old, 0, l.path(part.base, suffix))
	}
	if err == nil {
		size, err = p.writePieces(part, old, path+cleanedSuffix)
	}
	l.closeSegment(old)

	// The old indexes have the positions of the old file. They are rebuilt when they are first needed.
	for _, suffix := range [...]string{indexSuffix, timeSuffix} {
		if err == nil {
			err = l.removeIfExists(l.path(part.base, suffix))
		}
	}
	if err == nil {
		err = l.syncDir() // the copy must be durable before the original is replaced
	}
	if err == nil {
		err = l.env.FS.Rename(path+cleanedSuffix, path)
	}
	if err == nil {
		err = l.syncDir()
	}
	return size, err
}

// writePieces writes the pieces of a part to a new file at path, syncs it and returns its size. old is the existing segment.
func (p *LossPlan) writePieces(part *lossPart, old *segment, path string) (size int64, err error) {
	file, err := p.l.env.FS.Open(path, os.O_CREATE|os.O_RDWR|os.O_TRUNC, 0o644)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, file.Close()) }()

	writer := io.NewOffsetWriter(file, 0)
	for _, piece := range part.pieces {
		size += int64(len(piece.raw)) + piece.to - piece.from
		if piece.raw != nil {
			if _, err := writer.Write(piece.raw); err != nil {
				return 0, err
			}
			continue
		}

		src, err := p.l.openLog(old)
		if err != nil {
			return 0, err
		}
		_, err = io.Copy(writer, io.NewSectionReader(src.file, piece.from, piece.to-piece.from))
		src.release()
		if err != nil {
			return 0, err
		}
	}

	return size, file.Sync()
}
