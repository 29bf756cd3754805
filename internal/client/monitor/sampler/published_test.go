package sampler

import "testing"

func TestPublishedAddress(t *testing.T) {
	const protocols = "IN:PLAINTEXT,OUT:PLAINTEXT,SECURE:SASL_SSL"
	for advertised, want := range map[string]string{
		"IN://kafka1:19092,OUT://127.0.0.1:9092":                         "127.0.0.1:9092",
		"OUT://192.168.1.5:9092,IN://kafka1:19092":                       "192.168.1.5:9092",
		"IN://kafka1:19092,SECURE://localhost:9093,OUT://localhost:9092": "localhost:9092",
		"IN://kafka1:19092,SECURE://localhost:9093":                      "",
		"IN://kafka1:19092,OUT://alias:9092":                             "",
		"":                                                               "",
	} {
		if got := publishedAddress("kafka1:19092", advertised, protocols); got != want {
			t.Errorf("%s: got %q, want %q", advertised, got, want)
		}
	}
}
