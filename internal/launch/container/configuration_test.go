package container

import "testing"

func TestConfigurationNamesVariables(t *testing.T) {
	props, variables, err := Configuration([]string{"KAFKA_NUM_PARTITIONS=4", "KAFKA_LOG_DIRS=" + t.TempDir(), "PATH=/bin"})
	if err != nil {
		t.Fatal(err)
	}
	if props["num.partitions"] != "4" || variables["num.partitions"] != "KAFKA_NUM_PARTITIONS" {
		t.Errorf("%v, %v", props, variables)
	}
	if props["process.roles"] == "" || variables["process.roles"] != "" {
		t.Errorf("what the image adds: %v, %v", props, variables)
	}
	_, variables, err = Configuration([]string{"KAFKA_CFG_NUM_PARTITIONS=4", "KAFKA_LOG_DIRS=" + t.TempDir()})
	if err != nil || variables["num.partitions"] != "KAFKA_CFG_NUM_PARTITIONS" {
		t.Errorf("Bitnami's: %v, %v", variables, err)
	}
	if _, _, err := Configuration([]string{"KAFKA_CLUSTERS_0_BOOTSTRAPSERVERS=a:1"}); err == nil {
		t.Error("a console has a configuration")
	}
}

// TestConfigurationOmitsImageDefaults verifies that only values from the user's environment are attributed to a variable, not
// those that the image adds.
func TestConfigurationOmitsImageDefaults(t *testing.T) {
	p, variables, err := Configuration([]string{"KAFKA_CFG_NUM_PARTITIONS=3", "KAFKA_LOG_DIRS=" + t.TempDir()})
	if err != nil {
		t.Fatal(err)
	}
	if got := p["num.partitions"]; got != "3" {
		t.Errorf("got num.partitions=%q, want 3", got)
	}
	if got, want := variables["num.partitions"], "KAFKA_CFG_NUM_PARTITIONS"; got != want {
		t.Errorf("num.partitions is from %q, want %s", got, want)
	}
	if v := variables["offsets.topic.replication.factor"]; v != "" || p["offsets.topic.replication.factor"] != "1" {
		t.Errorf("the default of the image is from %q", v)
	}
}
