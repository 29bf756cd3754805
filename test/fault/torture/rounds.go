package main

import (
	"context"
	"fmt"
	"os"
	"sync"

	"github.com/brolga-io/brolga/test/fault/torture/cluster"
)

// rounds runs each round in a separate process and returns the worst exit code.
func rounds(ctx context.Context, o *options) int {
	var mu sync.Mutex
	var running sync.WaitGroup
	count := map[int]int{}
	slots := make(chan struct{}, o.parallel)
	for i := range o.rounds {
		slots <- struct{}{}
		if ctx.Err() != nil {
			break
		}
		running.Go(func() {
			code := runWithRetry(ctx, o, o.seed+uint64(i))
			mu.Lock()
			count[code]++
			mu.Unlock()
			<-slots
		})
	}
	running.Wait()
	if o.rounds > 1 {
		fmt.Printf("%d rounds: %d passed, %d failed, %d inconclusive, %d harness errors\n",
			o.rounds, count[passed], count[failed], count[inconclusive], count[harnessError])
	}
	for _, code := range []int{failed, harnessError, inconclusive} {
		if count[code] > 0 {
			return code
		}
	}
	return passed
}

// runWithRetry runs a round, retrying up to the -tries limit while it is inconclusive.
func runWithRetry(ctx context.Context, o *options, seed uint64) int {
	code := inconclusive
	for try := 0; try < max(1, o.tries) && code == inconclusive && ctx.Err() == nil; try++ {
		dir, err := os.MkdirTemp(o.dir, fmt.Sprintf("torture-%d-", seed))
		if err != nil {
			fmt.Fprintln(os.Stderr, "torture:", err)
			return harnessError
		}
		if code, err = cluster.Enter(ctx, o.args(seed, dir), roundEnvVar+"=1"); err != nil {
			fmt.Fprintln(os.Stderr, "torture:", err)
			code = harnessError
		}
		if (code == passed && !o.keep) || ctx.Err() != nil {
			err = os.RemoveAll(dir)
		} else {
			fmt.Printf("seed %d: data kept in %s\n", seed, dir)
		}
		if err != nil {
			fmt.Fprintln(os.Stderr, "torture:", err)
		}
	}
	if ctx.Err() != nil {
		return harnessError
	}
	return code
}
