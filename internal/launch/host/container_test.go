package host

import (
	"strings"
	"testing"
)

func TestOnlyDockersMountNamesTheContainer(t *testing.T) {
	t.Parallel()
	id := "3f2a9c1b7d4e" + strings.Repeat("0", 52)
	for mount, want := range map[string]string{
		"/var/lib/docker/containers/" + id + "/hostname /etc/hostname":          "3f2a9c1b7d4e",
		"/overlay-containers/" + id + "/userdata/hostname /etc/hostname":        "", // Podman
		"/var/lib/docker/containers/" + id + "/hostname /mnt/of-another-broker": "",
	} {
		if got := dockerID("612 590 254:1 " + mount + " rw,relatime - ext4 /dev/vda1 rw\n"); got != want {
			t.Errorf("%s: got %q, want %q", mount, got, want)
		}
	}
}

func TestTheLogSaysThatAPortIsTheContainers(t *testing.T) {
	t.Parallel()
	if got := containerPortNote("http://localhost:8080/kafka"); !strings.Contains(got, "8080 is the port inside the container") {
		t.Errorf("got %q", got)
	}
}
