package host

import (
	"errors"
	"io/fs"
	"net/url"
	"os"
	"regexp"
)

// entryPoint exists in every container of the image.
const entryPoint = "/etc/confluent/docker/run"

// InContainer reports whether this process runs in a container of brolga's image.
func InContainer() bool {
	_, err := os.Stat(entryPoint)
	return !errors.Is(err, fs.ErrNotExist)
}

// DockerContainer returns the short ID of the container of brolga's image in which Docker runs this process, or "". The host name
// would not do: docker exec accepts it only if the container happens to have the same name.
func DockerContainer() string {
	if !InContainer() || os.Getenv("KUBERNETES_SERVICE_HOST") != "" {
		return ""
	}
	mounts, _ := os.ReadFile("/proc/self/mountinfo") // without it, the ID is unknown
	return dockerID(string(mounts))
}

// dockerID finds the short ID in the mount of /etc/hostname, which Docker keeps in the container's directory.
func dockerID(mountinfo string) string {
	found := regexp.MustCompile(`/containers/([0-9a-f]{12})[0-9a-f]{52}/hostname /etc/hostname `).FindStringSubmatch(mountinfo)
	if found == nil {
		return ""
	}
	return found[1]
}

// containerPortNote follows a URL in the log of a container, which cannot know on which port of the host it is published.
func containerPortNote(address string) string {
	parsed, err := url.Parse(address)
	if err != nil || parsed.Port() == "" {
		return ""
	}
	return " (" + parsed.Port() + " is the port inside the container; the published port may differ)"
}
