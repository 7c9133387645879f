"""Plotly figures of a run's counts over time, for notebooks and the REST API.

Each function returns plain JSON data for `plotly.graph_objects.Figure`. Backgrounds are
transparent, and the colours work on light and dark pages and for colour-blind people. The dashboard
draws its own plots.
"""

from collections.abc import Callable, Iterable, Sequence
from typing import Any

from ringscope.checking.history.marks import Lane, Mark
from ringscope.checking.history.run_history import History

type PlotlyFigure = dict[str, Any]

BLUE = "#3a86d4"
TEAL = "#12a08f"
AMBER = "#d18b00"
RED = "#d6493f"
GREY = "#808890"
_STYLE = {
    "paper_bgcolor": "rgba(0, 0, 0, 0)",
    "plot_bgcolor": "rgba(0, 0, 0, 0)",
    "font": {"color": GREY},
}
_GRID = {"gridcolor": "rgba(128, 136, 144, 0.25)", "zerolinecolor": "rgba(128, 136, 144, 0.5)"}

#: Gives other figures the same style: `plotly.express.line(..., template=TEMPLATE)`.
TEMPLATE: PlotlyFigure = {
    "layout": _STYLE
    | {
        "colorway": [BLUE, TEAL, AMBER, RED, GREY],
        "xaxis": _GRID,
        "yaxis": _GRID,
        # The legend is below the plot, to save width on phones.
        "legend": {"orientation": "h", "yanchor": "top", "y": -0.25},
        "margin": {"l": 56, "r": 16, "t": 56, "b": 40},
    }
}


def traffic(history: History) -> PlotlyFigure:
    """Plot the messages sent, received and lost per tick.

    Vertical lines mark the ticks in which network faults begin or end.
    """
    series = history.series
    return _figure(
        "Messages per tick",
        "messages",
        [
            _line("sent", series.start, series.sent, BLUE),
            _line("received", series.start, series.received, TEAL, dash="dot"),
            _line("lost", series.start, series.lost, RED, dash="dash"),
        ],
        _mark_lines(history.marks, "network", AMBER),
    )


def members(history: History) -> PlotlyFigure:
    """Plot the numbers of live members, member list entries and suspected entries per tick.

    Vertical lines mark the crashes.
    """
    series = history.series
    listed_by = _line("listed", series.start, series.listed, BLUE)
    suspected = _line("suspected", series.start, series.suspected, AMBER, dash="dash")
    figure = _figure(
        "Member lists",
        "entries in lists",
        [listed_by, suspected],
        _mark_lines(history.marks, "failure", RED),
    )
    live = _line("members", series.start, series.live, TEAL, dash="dot")
    figure["data"].append(live | {"yaxis": "y2"})
    figure["layout"]["yaxis2"] = _axis("peers") | {
        "overlaying": "y",
        "side": "right",
        "rangemode": "tozero",
        "showgrid": False,
        "tickmode": "auto",  # Use whole numbers, independent of the left axis.
        "tickformat": "d",
        "nticks": 6,
    }
    return figure


def copies(history: History) -> PlotlyFigure:
    """Plot the numbers of stored and missing copies per tick, with a line at each crash."""
    series = history.series
    return _figure(
        "Copies of keys",
        "copies",
        [
            _line("held", series.start, series.copies, TEAL),
            _line("missing", series.start, series.missing, RED, dash="dash"),
        ],
        _mark_lines(history.marks, "failure", RED),
    )


#: The plot functions by name.
PLOTS: dict[str, Callable[[History], PlotlyFigure]] = {
    "traffic": traffic,
    "members": members,
    "copies": copies,
}


def _line(
    name: str, start: int, counts: Sequence[int], colour: str, dash: str = "solid"
) -> dict[str, Any]:
    """Return the Plotly trace for one series. `dash` distinguishes lines without using colour."""
    return {
        "type": "scatter",
        "mode": "lines",
        "name": name,
        "x": list(range(start, start + len(counts))),
        "y": list(counts),
        "line": {"color": colour, "width": 1.5, "dash": dash, "shape": "hv"},
        "hovertemplate": "%{y}",
    }


def _mark_lines(marks: Iterable[Mark], lane: Lane, colour: str) -> list[dict[str, Any]]:
    """Return a Plotly shape, a vertical line, for each tick with a timeline mark in `lane`."""
    ticks = sorted({mark.tick for mark in marks if mark.lane == lane})
    line = {"color": colour, "width": 1, "dash": "dot"}
    return [
        {
            "type": "line",
            "x0": tick,
            "x1": tick,
            "y0": 0,
            "y1": 1,
            "yref": "paper",
            "layer": "below",
            "line": line,
        }
        for tick in ticks
    ]


def _axis(title: str) -> dict[str, Any]:
    return {"title": {"text": title}, **_GRID}


def _figure(
    title: str, unit: str, lines: list[dict[str, Any]], shapes: list[dict[str, Any]]
) -> PlotlyFigure:
    layout = {
        "title": {"text": title},
        **_STYLE,
        "xaxis": _axis("tick"),
        "yaxis": _axis(unit) | {"rangemode": "tozero"},
        "hovermode": "x unified",
        "legend": {"orientation": "h", "y": 1.12, "x": 1, "xanchor": "right"},
        "margin": {"l": 56, "r": 56, "t": 48, "b": 40},
        "shapes": shapes,
    }
    return {"data": lines, "layout": layout}
