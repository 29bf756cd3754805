package sampler

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/twmb/franz-go/pkg/kmsg"
)

// apisOf44 is the ApiVersions response of Apache Kafka 4.4: key, minimum version and maximum version.
const apisOf44 = "0 0 13;1 4 18;2 1 11;3 0 13;8 2 10;9 1 10;10 0 6;11 0 9;12 0 4;13 0 5;14 0 5;15 0 6;16 0 5;17 0 1;18 0 5;19 2 7;20 1 " +
	"6;21 0 2;22 0 5;23 2 4;24 0 5;25 0 4;26 0 5;27 1 2;28 0 6;29 1 3;30 1 3;31 1 3;32 1 4;33 0 2;34 1 2;35 1 5;36 0 2;37 0 3;38 1 3;39 1 " +
	"2;40 1 2;41 1 3;42 0 3;43 0 2;44 0 1;45 0 1;46 0 0;47 0 0;48 0 1;49 0 1;50 0 0;51 0 0;55 0 2;57 0 2;60 0 2;61 0 0;64 0 0;65 0 0;66 0 " +
	"2;68 0 1;69 0 1;74 0 1;75 0 0;76 1 1;77 1 1;78 1 2;79 1 2;80 0 1;81 0 0;83 0 0;84 0 0;85 0 1;86 0 0;87 0 " +
	"1;88 0 1;89 0 1;90 0 1;91 0 0;92 0 0;93 0 0;94 0 0"

func TestGuessRelease(t *testing.T) {
	apis := kmsg.NewPtrApiVersionsResponse()
	for row := range strings.SplitSeq(apisOf44, ";") {
		k := kmsg.NewApiVersionsResponseApiKey()
		if _, err := fmt.Sscan(row, &k.ApiKey, &k.MinVersion, &k.MaxVersion); err != nil {
			t.Fatal(err)
		}
		apis.ApiKeys = append(apis.ApiKeys, k)
	}
	if got := guessRelease(apis); got != "v4.4" {
		t.Errorf("got %q for Apache Kafka 4.4", got)
	}
	apis.ApiKeys = slices.DeleteFunc(apis.ApiKeys, func(k kmsg.ApiVersionsResponseApiKey) bool {
		return k.ApiKey >= kmsg.CreateDelegationToken.Int16() && k.ApiKey <= kmsg.DescribeDelegationToken.Int16()
	})
	if got := guessRelease(apis); got != "v4.4" {
		t.Errorf("got %q for a 4.4 broker without delegation tokens", got)
	}
	apis.ApiKeys = []kmsg.ApiVersionsResponseApiKey{{ApiKey: kmsg.Produce.Int16()}}
	if got := guessRelease(apis); got != "" {
		t.Errorf("got %q for a broker that matches no release", got)
	}
}
