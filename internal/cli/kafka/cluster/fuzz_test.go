package cluster

import "testing"

// FuzzOptionValues checks that no option value makes a parser panic.
func FuzzOptionValues(f *testing.F) {
	for _, s := range []string{"SCRAM-SHA-256=[name=a,password=b,iterations=4096]", "metadata.version=29",
		"1@a:1:AAAAAAAAAAAAAAAAAAAAAQ", "", "=", "[", ":"} {
		f.Add(s)
	}
	f.Fuzz(func(_ *testing.T, text string) {
		_, _ = parseScram(text)
		_, _ = parseInitialControllers(text)
		_, _, _ = parseFeature(text)
		_, _ = parseRelease(text, true)
	})
}
