"""The build hook that generates the package holdfast.v1, with its type stubs, from the repository's .proto files."""

import shutil
from pathlib import Path
from typing import Any

from grpc_tools import protoc
from hatchling.builders.config import BuilderConfig
from hatchling.builders.hooks.plugin.interface import BuildHookInterface


class Generate(BuildHookInterface[BuilderConfig]):
    def initialize(self, version: str, build_data: dict[str, Any]) -> None:
        protos, out = Path(self.root).parent / "proto", Path(self.root) / "src"
        sources = sorted(protos.glob("holdfast/v1/*.proto"))
        if not sources:
            raise FileNotFoundError(f"{protos} has no .proto files: build the package in a clone of the repository")
        package = out / "holdfast" / "v1"
        shutil.rmtree(package, ignore_errors=True)
        outputs = [f"--python_out={out}", f"--grpc_python_out={out}", f"--mypy_out=quiet:{out}"]
        outputs.append(f"--mypy_grpc_out=quiet,only_async:{out}")
        if protoc.main(["protoc", f"--proto_path={protos}", *outputs, *map(str, sources)]) != 0:
            raise RuntimeError("protoc failed")
        imports = "".join(f"from .{module.stem} import *\n" for module in sorted(package.glob("*.py")))
        (package / "__init__.py").write_text(f'"""The messages and services of the API. Generated."""\n\n{imports}')
