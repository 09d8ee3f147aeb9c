import uPlot from 'uplot'
import { formatTime, type Line, type Panel } from './panels'

const wholeSteps = [0, 1, 2, 3, 4, 5, 6, 7, 8].flatMap((exponent) => [1, 2, 5].map((n) => n * 10 ** exponent))
const compact = new Intl.NumberFormat('en', { notation: 'compact', maximumSignificantDigits: 3 })

/** A canvas cannot use CSS variables, so each draw looks them up. */
const cssColor = (plot: uPlot, name: string) => getComputedStyle(plot.root).getPropertyValue(name)

/** The points between two gaps, which no line would show. */
function isolatedPoints(plot: uPlot, index: number) {
  const values = Array.from(plot.data[index] ?? [], (v) => typeof v === 'number')
  return values.flatMap((has, i) => (has && !values[i - 1] && !values[i + 1] ? [i] : []))
}

function series(line: Line): uPlot.Series {
  const stroke = (plot: uPlot) => cssColor(plot, line.color)
  return {
    stroke,
    width: line.filled ? 1.75 : 1.25,
    fill: line.filled ? (plot) => fade(plot, stroke(plot)) : undefined,
    points: { show: false, filter: isolatedPoints, size: 4, fill: stroke },
  }
}

/** `color` has six hexadecimal digits. */
function fade(plot: uPlot, color: string) {
  const gradient = plot.ctx.createLinearGradient(0, 0, 0, plot.ctx.canvas.height)
  gradient.addColorStop(0, `${color}47`)
  gradient.addColorStop(1, `${color}08`)
  return gradient
}

function shade(plot: uPlot, partial: boolean[] = []) {
  const { left, top, width, height } = plot.bbox
  const edge = (i: number) => left + Math.round(Math.min(1, Math.max(0, (i - 0.5) / (partial.length - 1))) * width)
  plot.ctx.save()
  plot.ctx.fillStyle = cssColor(plot, '--chart-partial')
  for (const [i, shaded] of partial.entries()) {
    if (shaded) plot.ctx.fillRect(edge(i), top, edge(i + 1) - edge(i), height)
  }
  plot.ctx.restore()
}

/** The options of a chart. `current` returns the panel with its newest data. */
export function plotOptions(current: () => Panel, onCursor: (index: number | null) => void): Omit<uPlot.Options, 'width' | 'height'> {
  const { lines, whole } = current()
  const axis: uPlot.Axis = {
    stroke: (plot) => cssColor(plot, '--text-3'),
    font: `11px ${getComputedStyle(document.body).fontFamily}`,
    grid: { stroke: (plot) => cssColor(plot, '--line'), width: 1 },
    ticks: { show: false },
  }
  const lineColor = (_: uPlot, index: number) => `var(${lines[index - 1]?.color})`
  return {
    padding: [8, 16, 0, 0],
    legend: { show: false },
    cursor: { y: false, drag: { x: false, y: false }, sync: { key: 'health' }, points: { size: 7, fill: lineColor, stroke: lineColor } },
    scales: { y: { range: (_, __, highest) => [0, highest ? (uPlot.rangeNum(0, highest, 0.1, true)[1] ?? highest) : 1] } },
    axes: [
      { ...axis, size: 26, space: 64, incrs: [60, 120, 300, 600, 900, 1800], values: (_, ticks) => ticks.map((t) => formatTime(t).replace(/:00$/, '')) },
      { ...axis, size: 46, space: 30, ...(whole && { incrs: wholeSteps }), values: (_, ticks) => ticks.map((t) => compact.format(t)) },
    ],
    series: [{}, ...lines.map(series)],
    hooks: { drawClear: [(plot) => shade(plot, current().partial)], setCursor: [(plot) => onCursor(plot.cursor.idx ?? null)] },
  }
}
