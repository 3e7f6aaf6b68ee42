"""Filters of the clustd role."""

from __future__ import annotations

import re
from collections.abc import Callable
from typing import Any

import yaml


def value_of(node: yaml.Node) -> Any:
    if isinstance(node, yaml.MappingNode):
        return {key.value: value_of(value) for key, value in node.value}
    if isinstance(node, yaml.SequenceNode):
        return [value_of(item) for item in node.value]
    if node.tag.endswith(":null"):
        return None
    if not node.tag.endswith(":str") and re.fullmatch(r"true|false|0|-?[1-9][0-9]*", node.value):
        return yaml.safe_load(node.value)
    return node.value


def parse_config(text: str) -> Any:
    """Parses YAML and keeps the text of each value, as clustd does. from_yaml would turn 0027 into 23, and 1.10 into 1.1."""
    compose: Any = yaml.compose  # Only newer type stubs annotate this function.
    return value_of(compose(text, Loader=yaml.SafeLoader))


def machine_entry(stated: dict[str, Any], configs: list[dict[str, Any]]) -> dict[str, Any]:
    """Returns an entry of cluster.machines. What the inventory has not stated comes from the first file that lists the machine."""
    listed = [entry for config in configs for entry in config["cluster"].get("machines") or []
              if isinstance(entry, dict) and entry.get("uri") == stated["uri"]]
    entry = {"uri": None, "id": None, "role": "voter", **(listed[0] if listed else {})}
    entry.update({key: value for key, value in stated.items() if value not in (None, "")})
    return {**entry, "role": str(entry["role"]).lower()}


def keep_database_access(stated: list[dict[str, Any]], current: list[dict[str, Any]]) -> list[dict[str, Any]]:
    """Returns the stated drivers. A PostgreSQL driver keeps its current connection and listen_addresses unless it states others."""
    before: dict[str, Any] = next((driver for driver in current if driver.get("type") == "postgresql"), {})

    def complete(driver: dict[str, Any]) -> dict[str, Any]:
        kept = dict(driver)
        if "connection" in before:
            kept.setdefault("connection", before["connection"])
        if addresses := (before.get("parameters") or {}).get("listen_addresses"):
            kept["parameters"] = dict(driver.get("parameters") or {})
            kept["parameters"].setdefault("listen_addresses", addresses)
        return kept

    return [complete(driver) if driver.get("type") == "postgresql" else driver for driver in stated]


class FilterModule:
    def filters(self) -> dict[str, Callable[..., Any]]:
        return {"clustd_parse_config": parse_config, "clustd_machine_entry": machine_entry, "clustd_keep_database_access": keep_database_access}
