import 'uplot/dist/uPlot.min.css'
import { useEffect, useRef } from 'react'
import uPlot from 'uplot'
import { formatTime, formatValue, latest, max, type Panel } from './panels'
import { plotOptions } from './plot'

function describe({ title, unit, lines, format }: Panel, times: number[]) {
  const parts = lines.map(({ label, values }) => {
    const highest = max(values)
    if (highest === null) return `${label}: no data.`
    const now = latest(values) === null ? 'no data now' : `${formatValue(latest(values), format)} now`
    return `${label}: ${now}, at most ${format(highest)} at ${formatTime(times[values.lastIndexOf(highest)] ?? 0)}.`
  })
  return `${title}, ${unit}. ${parts.join(' ')}`
}

/** Draws the lines of a panel. Give it a new key when their labels or colors change. `onCursor` must be stable. */
export function Chart({ panel, times, onCursor }: { panel: Panel; times: number[]; onCursor: (index: number | null) => void }) {
  const box = useRef<HTMLDivElement>(null)
  const plot = useRef<uPlot>(null)
  const current = useRef(panel)

  useEffect(() => {
    const element = box.current
    if (!element) return
    const size = () => ({ width: element.clientWidth, height: element.clientHeight })
    const chart = new uPlot({ ...plotOptions(() => current.current, onCursor), ...size() }, undefined, element)
    plot.current = chart
    const resized = new ResizeObserver(() => chart.setSize(size()))
    resized.observe(element)
    const themed = new MutationObserver(() => chart.redraw())
    themed.observe(document.documentElement, { attributeFilter: ['data-theme'] })
    return () => {
      resized.disconnect()
      themed.disconnect()
      chart.destroy()
      onCursor(null)
    }
  }, [onCursor])

  useEffect(() => {
    current.current = panel
    plot.current?.setData([times, ...panel.lines.map((line) => line.values)])
  }, [panel, times])

  return <div ref={box} className="health-chart" role="img" aria-label={describe(panel, times)} />
}
