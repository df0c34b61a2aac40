#!/usr/bin/python3
"""Prints the Grafana dashboard. ticketd's packages contain the output.

Usage: dashboard.py > dashboard.json
"""

import json
from typing import Any, NamedTuple

SELECTED = '{job="$job"}'


class Panel(NamedTuple):
    """A panel. `series` maps legend names, which may contain {{labels}}, to expressions."""

    title: str
    unit: str
    series: dict[str, str]
    kind: str = "timeseries"


def rate(name: str, *labels: str) -> str:
    """The rate of a counter per second, summed by these labels."""
    grouped = f" by ({', '.join(labels)})" if labels else ""
    return f"sum{grouped} (rate({name}{SELECTED}[$__rate_interval]))"


def quantile(part: float, name: str, *labels: str) -> str:
    """The quantile `part` of a histogram."""
    return f"histogram_quantile({part}, {rate(name + '_bucket', 'le', *labels)})"


def gauge(name: str) -> str:
    """The current value of each node."""
    return name + SELECTED


ROWS: dict[str, list[Panel]] = {
    "Now": [
        Panel("Leader", "none", {"{{instance}}": f"{gauge('ticketd_is_leader')} == 1"}, "stat"),
        Panel("Ready nodes", "none", {"ready": f"sum({gauge('ticketd_ready')})"}, "stat"),
        Panel("Issued numbers", "ops",
              {"numbers": rate("ticketd_tickets_total"),
               "timestamps": rate("ticketd_timestamps_issued_total")}, "stat"),
        Panel("Latency of takes, p99", "s",
              {"takes": quantile(0.99, "ticketd_request_duration_seconds")}, "stat"),
        Panel("Lowest free space", "bytes",
              {"free": f"min({gauge('ticketd_database_free_bytes')})"}, "stat"),
    ],
    "Requests": [
        Panel("Requests by outcome", "ops",
              {"{{outcome}}": rate("ticketd_requests_total", "outcome")}),
        Panel("Requests by protocol", "ops",
              {"{{protocol}} {{operation}}":
               rate("ticketd_requests_total", "protocol", "operation")}),
        Panel("Latency", "s",
              {"{{le}}": rate("ticketd_request_duration_seconds_bucket", "le")}, "heatmap"),
        Panel("Requests per log entry", "none",
              {"requests": rate("ticketd_entry_requests_total") + " / " +
                           rate("ticketd_entries_committed_total")}),
        Panel("Requests waiting for a majority", "none",
              {"{{instance}}": gauge("ticketd_requests_waiting")}),
        Panel("Connections", "none", {"{{instance}} {{protocol}}": gauge("ticketd_connections")}),
        Panel("Redirects and refused connections", "ops",
              {"redirects": rate("ticketd_redirects_total"),
               "refused: {{reason}}": rate("ticketd_connections_refused_total", "reason")}),
        Panel("Numbers of series", "none",
              {"{{state}}": f"max by (state) ({gauge('ticketd_series_numbers')})"}),
        Panel("Series and sequences that need attention", "none",
              {"paused": f"max({gauge('ticketd_series_paused')})",
               "behind": f"max({gauge('ticketd_series_behind')})",
               "sequences behind": f"max({gauge('ticketd_sequences_behind')})",
               "nearly full": f"max({gauge('ticketd_series_nearly_full')})"}),
    ],
    "Cluster": [
        Panel("Replication lag in entries", "none",
              {"node {{peer}}": gauge("ticketd_peer_lag_entries")}),
        Panel("Time since last contact", "s",
              {"{{peer}} at {{instance}}": gauge("ticketd_peer_last_heard_seconds")}),
        Panel("Round-trip time, p99", "s",
              {"node {{peer}}": quantile(0.99, "ticketd_peer_round_trip_seconds", "peer")}),
        Panel("Term", "none", {"{{instance}}": gauge("ticketd_term")}),
        Panel("Traffic to members", "Bps",
              {"node {{peer}}": rate("ticketd_peer_sent_bytes_total", "peer")}),
    ],
    "Disk": [
        Panel("Journal flush, p99", "s",
              {"{{instance}}":
               quantile(0.99, "ticketd_journal_flush_duration_seconds", "instance")}),
        Panel("Checkpoint, p99", "s",
              {"{{instance}}": quantile(0.99, "ticketd_checkpoint_duration_seconds", "instance")}),
        Panel("Database size", "bytes", {"{{instance}} used": gauge("ticketd_database_used_bytes"),
                                    "{{instance}} free": gauge("ticketd_database_free_bytes")}),
    ],
    "Process": [
        Panel("CPU cores in use", "none",
              {"{{instance}}": rate("process_cpu_seconds_total", "instance")}),
        Panel("Memory", "bytes", {"{{instance}}": gauge("process_resident_memory_bytes")}),
        Panel("Event loop delay, p99", "s",
              {"{{instance}}": quantile(0.99, "ticketd_loop_stall_duration_seconds", "instance")}),
        Panel("Open files", "none", {"{{instance}}": gauge("process_open_fds")}),
    ],
}

WIDTH = 24
DATA_SOURCE = {"type": "prometheus", "uid": "${datasource}"}


def panel_json(panel: Panel, number: int, place: dict[str, int]) -> dict[str, Any]:
    """Returns a panel in Grafana's format."""
    heatmap = panel.kind == "heatmap"
    targets = [{"datasource": DATA_SOURCE, "refId": chr(ord("A") + i), "expr": expression,
                "legendFormat": name, "format": "heatmap" if heatmap else "time_series"}
               for i, (name, expression) in enumerate(panel.series.items())]
    result = {"id": number, "type": panel.kind, "title": panel.title, "gridPos": place,
              "datasource": DATA_SOURCE, "targets": targets,
              "fieldConfig": {"defaults": {"unit": panel.unit, "min": 0}, "overrides": []}}
    if heatmap:
        result["options"] = {"calculate": False, "yAxis": {"unit": panel.unit}}
    elif panel.title == "Leader":
        result["options"] = {"textMode": "name"}
    return result


def panels() -> list[dict[str, Any]]:
    """Returns all rows and panels, from top to bottom."""
    result: list[dict[str, Any]] = []
    top = 0
    for title, row in ROWS.items():
        result.append({"id": len(result) + 1, "type": "row", "title": title, "collapsed": False,
                       "gridPos": {"x": 0, "y": top, "w": WIDTH, "h": 1}, "panels": []})
        top += 1
        small = row[0].kind == "stat"
        width, height = (WIDTH // len(row), 4) if small else (WIDTH // 3, 8)
        across = WIDTH // width
        for i, panel in enumerate(row):
            place = {"x": i % across * width, "y": top + i // across * height,
                     "w": width, "h": height}
            result.append(panel_json(panel, len(result) + 1, place))
        top += (len(row) + across - 1) // across * height
    return result


def dashboard() -> dict[str, Any]:
    """Returns the dashboard. Users select the data source and the job at the top."""
    return {
        "uid": "ticketd", "title": "ticketd", "tags": ["ticketd"], "schemaVersion": 36,
        "version": 1, "editable": True, "refresh": "10s",
        "time": {"from": "now-1h", "to": "now"}, "timezone": "",
        "templating": {"list": [
            {"name": "datasource", "label": "Data source", "type": "datasource",
             "query": "prometheus"},
            {"name": "job", "label": "Job", "type": "query", "datasource": DATA_SOURCE,
             "refresh": 2,
             "query": {"query": "label_values(ticketd_build_info, job)", "refId": "job"}}]},
        "panels": panels(),
    }


if __name__ == "__main__":
    print(json.dumps(dashboard(), indent=1))
