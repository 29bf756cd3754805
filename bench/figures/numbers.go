package figures

import (
	"fmt"
	"math"
	"slices"
	"strconv"
)

// Median returns the median of the values, of which there must be at least one.
func Median(values []float64) float64 {
	sorted := slices.Sorted(slices.Values(values))
	n := len(sorted)
	return (sorted[(n-1)/2] + sorted[n/2]) / 2
}

// MedianAndRange formats values as "median (lowest–highest)". A single value has no range, and no values give a dash.
func MedianAndRange(values []float64) string {
	switch len(values) {
	case 0:
		return "–"
	case 1:
		return Rounded(values[0])
	}
	return fmt.Sprintf("%s (%s–%s)", Rounded(Median(values)), Rounded(slices.Min(values)), Rounded(slices.Max(values)))
}

// Format formats a number with three significant digits (from 100 on, as an integer), or returns a dash if it is not finite.
func Format(f float64) string {
	switch {
	case math.IsNaN(f) || math.IsInf(f, 0):
		return "–"
	case math.Abs(f) >= 100:
		return fmt.Sprintf("%.0f", f)
	}
	return fmt.Sprintf("%.3g", f)
}

// Rounded is like Format, but rounds a large number to three significant digits and adds thousands separators.
func Rounded(f float64) string {
	if !(f >= 999.5) || math.IsInf(f, 0) {
		return Format(f)
	}
	unit := math.Pow(10, math.Floor(math.Log10(f))-2)
	text := strconv.Itoa(int(math.Round(f/unit) * unit))
	for i := len(text) - 3; i > 0; i -= 3 {
		text = text[:i] + "," + text[i:]
	}
	return text
}
