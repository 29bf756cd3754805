package metrics

// MemoryLimit is the state of one of a node's memory limits. Sizes are in bytes.
type MemoryLimit struct {
	Name                       string
	Used, Capacity, Rejections int64
}

func collectMemoryLimits(out *emitter, source *Source[[]MemoryLimit]) {
	used := out.desc("brolga_memory_limit_used_bytes", "Memory that counts against a limit.", "limit")
	capacity := out.desc("brolga_memory_limit_capacity_bytes", "Size of a memory limit; 0 if it is disabled.", "limit")
	rejections := out.desc("brolga_memory_limit_rejections_total", "Requests rejected and connections closed by a memory limit.", "limit")
	limits, _ := source.call()
	for _, l := range limits {
		out.value(used, float64(l.Used), l.Name)
		out.value(capacity, float64(l.Capacity), l.Name)
		out.counter(rejections, l.Rejections, l.Name)
	}
}
