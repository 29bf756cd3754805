package main

import "testing"

func TestPythonVersion(t *testing.T) {
	for version, want := range map[string]string{
		"1.2.3": "1.2.3", "0.1.0-dev": "0.1.0.dev0", "0.1.0-dev.20260102150405": "0.1.0.dev20260102150405",
		"1.0.0-rc.2": "1.0.0rc2", "1.0.0-rc2": "1.0.0rc2", "1.0.0-beta.1": "1.0.0b1", "": "", "v1.2.3": "", "1.2.3-mine": "",
	} {
		if got, err := pythonVersion(version); got != want || (err != nil) != (want == "") {
			t.Errorf("pythonVersion(%q) = %q, %v; want %q", version, got, err, want)
		}
	}
}
