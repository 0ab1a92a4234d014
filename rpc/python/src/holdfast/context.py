"""Reads the context file that `holdfast init` and `holdfast devnet` write, by the rules of rpc/contextformat."""

import codecs
from pathlib import Path

import yaml

from .errors import HoldfastError

# The keys after the first two are for commands.
KEYS = ("endpoints", "credentials", "config", "l1", "chain-id", "contract", "beacon", "altda", "archive", "key")
MAX_BYTES = 64 << 10


def read_context(place: Path) -> tuple[list[str], Path | None]:
    """Returns the endpoints and the credentials of a file, or of the context.yaml in a directory."""
    path = (place / "context.yaml" if place.is_dir() else place).absolute()
    try:
        with path.open("rb") as file:
            values = parse(decode(file.read(MAX_BYTES + 1)))
        listed = values.get("endpoints")
        if not isinstance(listed, yaml.SequenceNode) or not listed.value:
            raise ValueError("endpoints must list the RPC addresses of the replicas, as host:port")
        endpoints = [text("each of the endpoints", node) for node in listed.value]
        credentials = text("credentials", values["credentials"]) if "credentials" in values else ""
    except yaml.MarkedYAMLError as error:  # its text quotes the source, in which a URL may have an access key
        line = f" at line {error.problem_mark.line + 1}" if error.problem_mark else ""
        raise HoldfastError(f"context {path}: {error.problem}{line}") from None
    except (OSError, ValueError, RecursionError, yaml.YAMLError) as error:
        raise HoldfastError(f"context {path}: {error}") from None
    return endpoints, path.parent / credentials if credentials else None


def decode(content: bytes) -> str:
    """Editors on Windows save UTF-16 with a byte order mark. Anything else must be UTF-8."""
    if len(content) > MAX_BYTES:
        raise ValueError(f"it has more than {MAX_BYTES} bytes")
    try:
        return content.decode("utf-16" if content[:2] in (codecs.BOM_UTF16_LE, codecs.BOM_UTF16_BE) else "utf-8-sig")
    except UnicodeDecodeError as error:
        line = error.object.count(b"\n", 0, error.start) + 1
        raise ValueError(f"line {line}: the file is not text in UTF-8: save it as UTF-8") from None


def parse(source: str) -> dict[str, yaml.Node]:
    """Returns the keys of the first document. It keeps to nodes, because PyYAML's values hide a repeated key."""
    document = next((node for node in yaml.compose_all(source, yaml.SafeLoader) if not is_null(node)), None)
    if document is not None and not isinstance(document, yaml.MappingNode):
        raise ValueError("it must have keys with values")
    values: dict[str, yaml.Node] = {}
    for name, value in document.value if document else ():
        key = text("a key", name)
        if key not in KEYS:
            raise ValueError(f"it has no key {key!r}; its keys are: {', '.join(KEYS)}")
        if key in values:
            raise ValueError(f"it has the key {key} twice")
        values[key] = value
    return values


def is_null(node: yaml.Node) -> bool:
    return node.tag == "tag:yaml.org,2002:null"


def text(what: str, node: yaml.Node) -> str:
    if not isinstance(node, yaml.ScalarNode):
        raise ValueError(f"{what} must be a single value")
    return "" if is_null(node) else str(node.value)
