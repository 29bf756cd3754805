package figures

// ChartLeft and ChartRight are the edges of a line chart's plot area, in pixels.
const (
	ChartLeft  = 60
	ChartRight = 720
)

// ChartStyle is the style element of a line chart. The classes s0 to s2 select the color of a series.
const ChartStyle = `<style>text{font:13px system-ui,sans-serif;fill:#1b2330}.grid{stroke:#e4e8ee}` +
	`g path{fill:none;stroke:currentColor;stroke-width:2}g circle{fill:currentColor}` +
	`.s0{color:#1d6fd1}.s1{color:#0f8a5f}.s1 .line{stroke-dasharray:6 4}.s2{color:#c2410c}</style>`
