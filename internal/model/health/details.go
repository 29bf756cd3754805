package health

import "slices"

// Details returns the command that shows more about a finding, without its connection options, or nil if there is none. The first word
// is one of brolga's own commands or a kafka-* tool. names are its last arguments, which can look like options.
func (f Finding) Details() (words, names []string) {
	const maxTopics = 5
	switch {
	case slices.Contains(f.Command, "--group"):
		return []string{"group", "describe"}, f.Groups[:1]
	case f.Command != nil && f.Command[0] == "kafka-topics":
		return []string{"topic", "describe"}, f.Topics[:min(len(f.Topics), maxTopics)]
	case f.Command != nil:
		return f.Command, nil
	}

	switch f.Name {
	case StorageUnavailable:
		return []string{"storage", "check"}, nil
	case RemoteDataLost, UploadsLagging, StorageGCSuspended:
		return []string{"storage", "status"}, nil
	case BackupOverdue, BackupDamaged:
		return []string{"backup", "list"}, nil
	case RestoreFailing, RestoreUnfinished, LazyCopy:
		return []string{"restore", "status"}, nil
	case MirrorFailed, MirrorSourceWritten, MirrorStalled, MirrorIncomplete, MirrorLagging, MirrorOffsetsStale:
		return []string{"mirror", "status"}, []string{f.Mirror}
	case WritesRejected, ClientsFailing:
		return []string{"client-errors"}, nil
	default:
		return nil, nil
	}
}
