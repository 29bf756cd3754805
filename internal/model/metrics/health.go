package metrics

// Finding is the state of one finding of the health model (package health).
type Finding struct {
	Name, Severity string
	Count          int // affected brokers, partitions, directories, groups or connectors; 0 if there is no problem
}

func collectFindings(out *emitter, source func() []Finding) {
	d := out.desc("brolga_health_finding", "Number of resources affected by a health finding.", "finding", "severity")
	if d == nil {
		return
	}
	for _, f := range source() {
		out.value(d, float64(f.Count), f.Name, f.Severity)
	}
}
