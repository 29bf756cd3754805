package node

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func TestOnlyALongElectionIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), 55*time.Second)
		defer cancel()
		began := time.Now()
		second := func() int { return int(time.Since(began).Seconds()) }
		var warned []int
		// A rolling restart causes an election every ten seconds, and the third one does not end.
		whileLeaderless(ctx, func() bool { return second()%10 != 0 && second() < 30 }, func() { warned = append(warned, second()) })
		if want := []int{39, 49}; !slices.Equal(warned, want) {
			t.Errorf("warned after %v seconds, want %v", warned, want)
		}
	})
}
