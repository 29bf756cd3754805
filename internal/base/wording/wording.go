package wording

import (
	"fmt"
	"strings"
	"time"
)

// Count formats a number with a singular or plural noun, as in "1 member" and "2 members".
func Count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}

// CountThat is like Count, but appends the singular or plural form of a predicate, as in "1 member is late" and "2
// members are late".
func CountThat(n int, noun, one, many string) string {
	if n == 1 {
		return "1 " + noun + " " + one
	}
	return Count(n, noun) + " " + many
}

// IDs formats broker IDs as "1, 2", or returns "none" if there are none.
func IDs(brokers []int32) string {
	if len(brokers) == 0 {
		return "none"
	}

	words := make([]string, len(brokers))
	for i, id := range brokers {
		words[i] = fmt.Sprint(id)
	}
	return strings.Join(words, ", ")
}

// Nodes formats node IDs after a noun, as in "broker 2" and "brokers 2, 3".
func Nodes(noun string, ids []int32) string {
	if len(ids) != 1 {
		noun += "s"
	}
	return noun + " " + IDs(ids)
}

// List joins the first items, up to limit, and counts the rest, as in "a, b, c and 2 more".
func List(items []string, limit int) string {
	if len(items) <= limit {
		return strings.Join(items, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(items[:limit], ", "), len(items)-limit)
}

// Clip truncates s to n bytes and appends an ellipsis if anything was removed.
func Clip(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return s[:n] + "…"
}

// FormatDuration rounds a duration down to one unit, as in "3 minutes". The minimum is "1 second".
func FormatDuration(d time.Duration) string {
	switch {
	case d < 2*time.Minute:
		return Count(max(1, int(d.Seconds())), "second")
	case d < 2*time.Hour:
		return Count(int(d.Minutes()), "minute")
	case d < 48*time.Hour:
		return Count(int(d.Hours()), "hour")
	}
	return Count(int(d.Hours()/24), "day")
}

// FormatBytes formats a size with a binary unit, as in "1.5 GiB".
func FormatBytes(n int64) string {
	units := []string{"bytes", "KiB", "MiB", "GiB", "TiB"}
	i, size := 0, float64(n)
	for size >= 1024 && i < len(units)-1 {
		size /= 1024
		i++
	}

	if i == 0 || size >= 100 {
		return fmt.Sprintf("%.0f %s", size, units[i])
	}
	return fmt.Sprintf("%.1f %s", size, units[i])
}
