"""Draws throughput against data size as SVG."""

import math

TITLE = "Throughput of Ratis KV and etcd by data size"
COLORS = {"Ratis KV": "#1f5fbf", "etcd": "#c2571a"}
LEFT, RIGHT, TOP, BOTTOM = 70, 610, 20, 300


def svg(series):
    """series: for each (store, call), the points (gigabytes, calls per second)."""
    points = [point for line in series.values() for point in line]
    sizes = sorted({size for size, _ in points})
    step = 1000 * math.ceil(max(rate for _, rate in points) / 5000)

    def x(size):
        return round(LEFT + (RIGHT - LEFT) * size / sizes[-1])

    def y(rate):
        return round(BOTTOM - (BOTTOM - TOP) * rate / (5 * step))

    parts = [f"<title>{TITLE}</title>", '<rect width="640" height="350" fill="#fff"/>']
    for rate in range(0, 6 * step, step):
        parts.append(f'<path d="M{LEFT} {y(rate)}H{RIGHT}" stroke="#ddd"/>'
                     f'<text x="{LEFT - 6}" y="{y(rate) + 4}" text-anchor="end">{rate:,}</text>')
    parts += [f'<text x="{x(size)}" y="318" text-anchor="middle">{size:g}</text>' for size in sizes]
    parts.append('<text x="340" y="340" text-anchor="middle">Keys and values (GB)</text>')
    parts.append('<text transform="translate(14 160) rotate(-90)" text-anchor="middle">Calls per second</text>')
    for row, ((store, call), line) in enumerate(sorted(series.items())):
        style = f'fill="none" stroke="{COLORS[store]}" stroke-width="2"' + (' stroke-dasharray="5 4"' if call == "get" else "")
        parts.append(f'<polyline points="{" ".join(f"{x(size)},{y(rate)}" for size, rate in line)}" {style}/>')
        parts.append(f'<path d="M480 {34 + 18 * row}h30" {style}/><text x="518" y="{38 + 18 * row}">{store} {call}</text>')
    head = '<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 640 350" width="640" height="350" font-family="sans-serif" font-size="13">'
    return "\n  ".join([head, *parts]) + "\n</svg>\n"
