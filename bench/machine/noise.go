package machine

import (
	"fmt"
	"os"
	"strings"
)

// Noise tracks other activity on the machine during the measurements.
type Noise struct {
	Calibrations []Calibration
	loads        []string
	ticks, steal uint64 // totals across all CPUs at the first sample
}

// Sample records a calibration and the load average.
func (n *Noise) Sample() error {
	c, err := Calibrate()
	if err != nil {
		return err
	}
	if len(n.Calibrations) == 0 {
		n.ticks, n.steal = processorTicks()
	}
	n.Calibrations = append(n.Calibrations, c)
	n.loads = append(n.loads, LoadAverage())
	return nil
}

// String returns a summary for the report.
func (n *Noise) String() string {
	low, high := n.Calibrations[0], n.Calibrations[0]
	for _, c := range n.Calibrations {
		low.EchoMicros, high.EchoMicros = min(low.EchoMicros, c.EchoMicros), max(high.EchoMicros, c.EchoMicros)
		low.CRCGBs, high.CRCGBs = min(low.CRCGBs, c.CRCGBs), max(high.CRCGBs, c.CRCGBs)
	}
	ticks, steal := processorTicks()
	return fmt.Sprintf("calibration: TCP echo %.1f to %.1f µs, CRC-32C %.1f to %.1f GB/s; load average %s; steal %.1f %%",
		low.EchoMicros, high.EchoMicros, low.CRCGBs, high.CRCGBs, strings.Join(n.loads, " "),
		100*float64(steal-n.steal)/float64(max(1, ticks-n.ticks)))
}

// processorTicks returns the total and steal ticks across all CPUs.
func processorTicks() (all, steal uint64) {
	text, err := os.ReadFile("/proc/stat")
	if err != nil {
		return 0, 0
	}
	line, _, _ := strings.Cut(string(text), "\n")
	const stolen = 8 // the later fields (guest time) are already included in earlier ones
	for i, field := range strings.Fields(line)[:stolen+1] {
		var n uint64
		if _, err := fmt.Sscan(field, &n); err != nil {
			continue // skip the "cpu" label
		}
		all += n
		if i == stolen {
			steal = n
		}
	}
	return all, steal
}
