package api

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/brolga-io/brolga/internal/model/batch"
	"github.com/brolga-io/brolga/internal/model/wire"
)

// TestKAFKA14034NoUnknownServerError verifies that Produce never returns UNKNOWN_SERVER_ERROR. After that error the
// Java client retries an idempotent batch with a new sequence number, which may store it twice.
func TestKAFKA14034NoUnknownServerError(t *testing.T) {
	errs := []error{io.ErrUnexpectedEOF, syscall.EIO, syscall.ENOSPC, os.ErrClosed, errors.New("anything")}
	for _, e := range logErrors {
		errs = append(errs, e.err)
	}
	for kind := range batch.ErrorKind(32) {
		errs = append(errs, &batch.Error{Kind: kind})
	}
	for _, err := range errs {
		for _, err := range []error{err, fmt.Errorf("wrapped: %w", err), errors.Join(err, io.EOF)} {
			if code := errorCode(err); code == wire.UnknownServerError || code == wire.None {
				t.Errorf("%v is told as %v", err, code)
			}
		}
	}
	// Error codes of other packages are passed on, so none on this path may return it.
	for _, pattern := range []string{"produce*.go", "../replica/*.go", "../../storage/commitlog/*.go", "../../model/batch/*.go"} {
		files, err := filepath.Glob(pattern)
		if err != nil || len(files) == 0 {
			t.Fatalf("%s: %v", pattern, err)
		}
		for _, name := range files {
			text, err := os.ReadFile(name)
			if err != nil {
				t.Fatal(err)
			}
			if !strings.HasSuffix(name, "_test.go") && strings.Contains(string(text), "UnknownServerError") {
				t.Errorf("%s speaks of UnknownServerError", name)
			}
		}
	}
}
