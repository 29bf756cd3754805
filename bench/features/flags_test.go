package features

import (
	"slices"
	"testing"
)

func TestFlags(t *testing.T) {
	t.Parallel()
	busy := func(seconds float64) cost { return cost{wall: seconds, client: seconds / 2, servers: seconds / 2} }
	own := func(small, large cost) result {
		return result{row: row{feature: "consume", via: command}, small: small, large: large}
	}
	peer := func(feature string, v via, seconds float64) result {
		return result{row: row{feature: feature, via: v}, large: busy(seconds)}
	}
	linear := own(busy(0.01), busy(1))
	failed, failedPeer := linear, peer("consume", kcat, 0.1)
	failed.failed, failedPeer.failed = true, true

	for _, test := range []struct {
		name   string
		result result
		others []result
		want   []string
	}{
		{"linear", linear, nil, nil},
		{"quadratic", own(busy(0.01), busy(100)), nil, []string{"GROWS faster than the input"}},
		{"growth of a negligible cost", own(busy(0.0001), busy(0.05)), nil, nil},
		{"fixed wait", own(cost{wall: 3.1, client: 0.1}, busy(4)), nil, []string{"WAITS 3.0 s"}},
		{"wait for each item", own(busy(0.1), cost{wall: 21, client: 1}), nil, []string{"WAITS 20.0 s"}},
		{"growth behind the start of a command", own(cost{client: 0.05, startup: 0.04}, cost{client: 4, startup: 0.04}), nil,
			[]string{"GROWS faster than the input"}},
		{"small cost within the noise of a start", own(cost{client: 0.041, startup: 0.04}, cost{client: 0.5, startup: 0.04}), nil, nil},
		{"long but busy", own(busy(3), busy(4)), nil, nil},
		{"close to the peer", linear, []result{peer("consume", kcat, 0.6)}, nil},
		{"behind the best peer", linear, []result{peer("consume", javaTool, 5), peer("consume", kcat, 0.4)}, []string{"SLOWER than kcat"}},
		{"peer of another feature", linear, []result{peer("produce", kcat, 0.1)}, nil},
		{"failed peer", linear, []result{failedPeer}, nil},
		{"a peer itself", peer("consume", javaTool, 5), []result{peer("consume", kcat, 0.1)}, nil},
		{"failed check", failed, nil, []string{"FAILED"}},
		{"failed setup of one size", own(cost{}, busy(1)), nil, []string{"FAILED"}},
	} {
		if got := flags(test.result, append(test.others, test.result)); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q, want %q", test.name, got, test.want)
		}
	}
}

func TestEveryRowIsCheckedAndEveryPeerIsCompared(t *testing.T) {
	t.Parallel()
	for _, s := range suites() {
		for _, r := range s.rows {
			if r.check == nil {
				t.Errorf("%s (%s) has no check", r.feature, r.via)
			}
			if !slices.ContainsFunc(s.rows, func(own row) bool { return own.feature == r.feature && !own.via.isPeer() }) {
				t.Errorf("%s has only the row of %s", r.feature, r.via)
			}
		}
	}
}
