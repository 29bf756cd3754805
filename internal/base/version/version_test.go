package version

import (
	"os"
	"strings"
	"testing"
)

func TestKafkaMatchesTheVersionFile(t *testing.T) {
	text, err := os.ReadFile("../../../KAFKA_VERSION")
	if err != nil {
		t.Fatal(err)
	}
	if want := strings.TrimSpace(string(text)); Kafka != want {
		t.Errorf("Kafka = %q, want %q as in KAFKA_VERSION", Kafka, want)
	}
}
